// Package scripting runs Lua scripts and functions. It has EVAL, FCALL and their variants, SCRIPT and FUNCTION, and the
// API that scripts use to reach the server. The interpreter is server/lua, and engine.Script runs the commands that a
// script calls.
//
// Scripts holds everything that outlives a call: one Lua state for EVAL with its script cache, and another for
// functions with their libraries. run.go follows a script from start to end, and api.go has what it can call. Start
// reading at Scripts.runProgram; DESIGN.md has the rules.
package scripting

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{Eval, EvalRO, EvalSHA, EvalSHARO, FCall, FCallRO, Function, Script}
