package scripting

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/lua"
)

// The commands that run a script, given its text or its SHA-1.
var (
	Eval    = evaluating("eval", "2.6.0", "Runs a script.", "script", false, evalText(false))
	EvalRO  = evaluating("eval_ro", "7.0.0", "Runs a script that changes nothing.", "script", true, evalText(true))
	EvalSHA = evaluating("evalsha", "2.6.0", "Runs a script that the server knows, by the SHA-1 of its text.", "sha1",
		false, evalSHA(false))
	EvalSHARO = evaluating("evalsha_ro", "7.0.0",
		"Runs a script that the server knows, by the SHA-1 of its text, and that changes nothing.", "sha1", true,
		evalSHA(true))
)

// evaluating declares a command that runs a script or function.
func evaluating(name, since, summary, what string, readOnly bool, run engine.Handler) engine.Command {
	runs := "script"
	if what == "function" {
		runs = what
	}
	s := command.Spec{
		Name: name, Group: command.GroupScripting, Since: since, Summary: summary,
		Complexity: "Depends on the " + runs + " that is executed.",
		Arity:      -3,
		Flags: command.NoScript | command.SkipMonitor | command.MayReplicate | command.NoMandatoryKeys | command.Stale |
			command.Yields,
		Keys: []command.KeySpec{command.KeyNum(2, command.RW, command.Access|command.Update)},
		Args: []command.Arg{
			command.Str(what), command.Int("numkeys"), command.KeyArg("key", 0).Opt().Many(),
			command.Str("arg").Opt().Many(),
		},
	}
	if readOnly {
		s.Flags = s.Flags&^command.MayReplicate | command.Readonly
		s.Keys = []command.KeySpec{command.KeyNum(2, command.RO, command.Access)}
	}
	if what != "sha1" { // Valkey's COMMAND INFO has no key note for EVALSHA.
		s.Keys[0] = s.Keys[0].Note("These are the widest flags: a script may do anything with its keys.")
	}
	return engine.Command{Spec: s, Run: run}
}

func evalText(readOnly bool) engine.Handler {
	return func(c *engine.Call) error {
		c.ShowMonitors()
		s := of(c)
		if s.debugger.wants(c.Client) {
			return s.debugger.run(c, readOnly)
		}
		keys, err := keyCount(c)
		if err != nil {
			return err
		}
		sc, name := s.cache.findText(c.Argv[1])
		if sc == nil {
			if sc, err = s.compile(c.Argv[1], name, true); err != nil {
				return err
			}
			s.report(wordEvaluated, c.Argv[1])
		}
		sc.isImported = false
		return s.runScript(c, sc, keys, readOnly)
	}
}

func evalSHA(readOnly bool) engine.Handler {
	return func(c *engine.Call) error {
		c.ShowMonitors()
		s := of(c)
		if len(c.Argv[1]) != shaLen {
			return errNoScript
		}
		if s.debugger.wants(c.Client) {
			return errDebugSHA
		}
		keys, err := keyCount(c)
		if err != nil {
			return err
		}
		sc := s.cache.findFold(c.Argv[1])
		if sc == nil {
			return errNoScript
		}
		return s.runScript(c, sc, keys, readOnly)
	}
}

func (s *Scripts) runScript(c *engine.Call, sc *script, keys int, readOnly bool) error {
	err := s.runProgram(c, s.program(sc.main, sc.sha, sc.flags), keys, readOnly)
	s.cache.used(sc)
	s.trim()
	return err
}

// program prepares an EVAL script to run. All scripts share the global KEYS and ARGV tables, which are refilled for
// each run. That is safe because a script cannot store a reference anywhere that outlives it.
func (s *Scripts) program(main *lua.Function, name string, f flags) program {
	return program{state: s.eval, main: main, name: name, flags: f, keys: s.keys, values: s.values}
}

// keyCount reads how many of the arguments are keys.
func keyCount(c *engine.Call) (int, error) {
	n, err := c.Int(2)
	switch {
	case err != nil:
		return 0, err
	case n > int64(len(c.Argv)-3):
		return 0, errManyKeys
	case n < 0:
		return 0, errNegativeKeys
	}
	return int(n), nil
}
