// Package scripting runs Lua scripts and functions: EVAL, FCALL and their kin, SCRIPT and FUNCTION, and what scripts
// see of the server. The language is server/lua, commands inside scripts are engine.Script's.
//
// Scripts holds everything that outlives a call: a state of the language for EVAL with the cache of its scripts, and
// another one for functions with their libraries. run.go has the life of a script, api.go what it can call. Start
// reading at Scripts.runProgram; DESIGN.md has the rules.
package scripting

import "valkey/server/engine"

// Commands lists the family.
var Commands = []engine.Command{Eval, EvalRO, EvalSHA, EvalSHARO, FCall, FCallRO, Function, Script}
