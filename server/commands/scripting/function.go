package scripting

import (
	"bytes"
	"errors"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/glob"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/store/rdb"
)

// The commands that call a function.
var (
	FCall   = evaluating("fcall", "7.0.0", "Calls a function.", "function", false, callFunction(false))
	FCallRO = evaluating("fcall_ro", "7.0.0", "Calls a function that changes nothing.", "function", true,
		callFunction(true))
)

func callFunction(readOnly bool) engine.Handler {
	return func(c *engine.Call) error {
		c.ShowMonitors()
		s := of(c)
		f := s.functions.find(c.Argv[1])
		if f == nil {
			return errNoFunction
		}
		keys, err := keyCount(c)
		if errors.Is(err, engine.ErrNotInteger) {
			return errFunctionKeys
		}
		if err != nil {
			return err
		}
		p := program{state: s.functions.state, main: f.main, name: f.name, function: true, flags: f.flags}
		if f.flags.has(brief) {
			p.keys, p.values = s.functions.keys, s.functions.values
		}
		return s.runProgram(c, p, keys, readOnly)
	}
}

// Function groups the subcommands that manage functions and their libraries.
var Function = engine.Command{
	Spec: command.Spec{
		Name: "function", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "Depends on subcommand.",
		Summary:    "Holds the commands about functions.",
		Arity:      -2,
	},
	Sub: []engine.Command{
		functionDelete, functionDump, functionFlush, functionHelp, functionKill, functionList, functionLoad,
		functionRestore, functionStats,
	},
}

var (
	everyShard = []string{"request_policy:all_shards", "response_policy:all_succeeded"}
	oneShard   = []string{"request_policy:all_shards", "response_policy:one_succeeded"}
)

// replicated counts one change to the libraries, and propagates the current command to the replicas and the AOF.
func replicated(c *engine.Call) {
	c.Server.Keyspace.AddDirty(1)
	c.EffectTo(effects.ToAll)
}

var functionLoad = engine.Command{
	Spec: command.Spec{
		Name: "load", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(1) (considering compilation time is redundant)",
		Summary:    "Makes a library of functions.",
		Arity:      -3,
		Flags:      command.NoScript | command.Write | command.DenyOOM,
		Tips:       everyShard,
		Args:       []command.Arg{command.Token("replace", "REPLACE").Opt(), command.Str("function-code")},
	},
	Run: func(c *engine.Call) error {
		last := len(c.Argv) - 1
		for i := 2; i < last; i++ {
			if !c.Is(i, "replace") {
				return errUnknownOption(c.Argv[i])
			}
		}
		s := of(c)
		lib, err := s.loadLibrary(&s.functions.Libraries, string(c.Argv[last]), last > 2, !c.Client.Replays)
		if err != nil {
			return err
		}
		replicated(c)
		c.Reply.BulkString(lib.name)
		return nil
	},
}

var functionDelete = engine.Command{
	Spec: command.Spec{
		Name: "delete", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(1)",
		Summary:    "Deletes a library with its functions.",
		Arity:      3,
		Flags:      command.NoScript | command.Write,
		Tips:       everyShard,
		Args:       []command.Arg{command.Str("library-name")},
	},
	Run: func(c *engine.Call) error {
		s := of(c)
		lib := s.functions.libraries[string(c.Argv[2])]
		if lib == nil {
			return errNoLibrary
		}
		s.functions.remove(lib)
		s.librariesChanged()
		replicated(c)
		c.Reply.OK()
		return nil
	},
}

var functionFlush = engine.Command{
	Spec: command.Spec{
		Name: "flush", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(N) for N functions that are deleted",
		Summary:    "Deletes all libraries.",
		Arity:      -2,
		Flags:      command.NoScript | command.Write,
		Tips:       everyShard,
		Args:       []command.Arg{flushType},
	},
	Run: func(c *engine.Call) error {
		switch {
		case len(c.Argv) > 3:
			return c.ErrSubcommandSyntax()
		case !flushable(c):
			return errFlushFunctions
		}
		of(c).flushFunctions()
		replicated(c)
		c.Reply.OK()
		return nil
	},
}

var functionDump = engine.Command{
	Spec: command.Spec{
		Name: "dump", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(N) for N functions",
		Summary:    "Returns all libraries in one payload.",
		Arity:      2,
		Flags:      command.NoScript,
	},
	Run: func(c *engine.Call) error {
		c.Reply.Bulk(rdb.DumpFunctions(of(c).Codes()))
		return nil
	},
}

var functionRestore = engine.Command{
	Spec: command.Spec{
		Name: "restore", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(N) for N functions in the payload",
		Summary:    "Makes the libraries of a payload.",
		Arity:      -3,
		Flags:      command.NoScript | command.Write | command.DenyOOM,
		Tips:       everyShard,
		Args: []command.Arg{
			command.Str("serialized-value"),
			command.OneOf("policy", command.Token("flush", "FLUSH"), command.Token("append", "APPEND"),
				command.Token("replace", "REPLACE")).Opt(),
		},
	},
	Run: restoreFunctions,
}

func restoreFunctions(c *engine.Call) error {
	policy := "append"
	switch {
	case len(c.Argv) > 4:
		return c.ErrSubcommandSyntax()
	case len(c.Argv) == 4:
		policy = string(bytes.ToLower(c.Argv[3]))
	}
	if policy != "append" && policy != "replace" && policy != "flush" {
		return errPolicy
	}
	version, sound := rdb.PayloadFooter(c.Argv[2])
	damaged := !sound && !c.Server.Switches.SkipChecksums
	if damaged || !version.Accepted(c.Config.RdbVersionCheck == configs.RdbVersionRelaxed) {
		return engine.ErrPayload
	}
	codes, err := rdb.ReadFunctions(c.Argv[2])
	switch {
	case errors.Is(err, rdb.ErrOldFunctions):
		return errOldFormat
	case errors.Is(err, rdb.ErrNoFunction):
		return errNotFunction
	case err != nil:
		return errLoadLibrary
	}
	s := of(c)
	l, err := s.Read(codes, !c.Client.Replays)
	switch {
	case err != nil:
		return err
	case policy == "flush":
		s.Replace(l)
	default:
		if err := s.Join(l, policy == "replace"); err != nil {
			return err
		}
	}
	if !version.Native() { // Give replicas and the AOF a payload that Valkey 9.1 can read.
		defer func(payload []byte) { c.Argv[2] = payload }(c.Argv[2])
		c.Argv[2] = rdb.DumpFunctions(codes)
	}
	replicated(c)
	c.Reply.OK()
	return nil
}

var functionKill = engine.Command{
	Spec: command.Spec{
		Name: "kill", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(1)",
		Summary:    "Ends the function that is running, if it has written nothing.",
		Arity:      2,
		Flags:      command.NoScript | command.AllowBusy,
		Tips:       oneShard,
	},
	Run: func(c *engine.Call) error { return of(c).run.kill(c, true) },
}

var functionStats = engine.Command{
	Spec: command.Spec{
		Name: "stats", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(1)",
		Summary:    "Describes the running function, and counts libraries and functions.",
		Arity:      2,
		Flags:      command.NoScript | command.AllowBusy,
		Tips:       []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
	},
	Run: func(c *engine.Call) error {
		s, w := of(c), c.Reply
		r := &s.run
		if r.call != nil && !r.function {
			return errBusy(s.product(), r.container())
		}
		w.Map(2)
		w.BulkString("running_script")
		if r.call == nil {
			w.Null()
		} else {
			w.Map(3)
			w.BulkString("name")
			w.BulkString(r.name)
			w.BulkString("command")
			w.Command(r.call.Argv)
			w.BulkString("duration_ms")
			w.Int(c.Front.Duration(r.call.StartNs).Milliseconds())
		}
		w.BulkString("engines")
		w.Map(1)
		w.BulkString(engineName)
		w.Map(2)
		w.BulkString("libraries_count")
		w.Int(int64(len(s.functions.libraries)))
		w.BulkString("functions_count")
		w.Int(int64(len(s.functions.byName)))
		return nil
	},
}

var functionList = engine.Command{
	Spec: command.Spec{
		Name: "list", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(N) for N functions",
		Summary:    "Describes the libraries.",
		Arity:      -2,
		Flags:      command.NoScript,
		Tips:       []string{"nondeterministic_output_order"},
		Args: []command.Arg{
			command.Str("library-name-pattern").Tok("LIBRARYNAME").Opt(), command.Token("withcode", "WITHCODE").Opt(),
		},
	},
	Run: listFunctions,
}

func listFunctions(c *engine.Call) error {
	var pattern []byte
	named, withCode := false, false
	for i := 2; i < len(c.Argv); i++ {
		switch {
		case !withCode && c.Is(i, "withcode"):
			withCode = true
		case !named && c.Is(i, "libraryname"):
			i++
			if i == len(c.Argv) {
				return errNoPattern
			}
			pattern, named = c.Argv[i], true
		default:
			return errUnknownArgument(c.Argv[i])
		}
	}
	w := c.Reply
	n := 0
	mark := c.Reply.Later()
	for _, lib := range of(c).functions.sorted() {
		if named && !glob.MatchFold(pattern, []byte(lib.name)) {
			continue
		}
		n++
		fields := 3
		if withCode {
			fields++
		}
		w.Map(fields)
		w.BulkString("library_name")
		w.BulkString(lib.name)
		w.BulkString("engine")
		w.BulkString(engineName)
		w.BulkString("functions")
		w.Array(len(lib.functions))
		for _, f := range lib.functions {
			f.describe(c)
		}
		if withCode {
			w.BulkString("library_code")
			w.BulkString(lib.code)
		}
	}
	w.EndArray(mark, n)
	return nil
}

func (f *function) describe(c *engine.Call) {
	w := c.Reply
	w.Map(3)
	w.BulkString("name")
	w.BulkString(f.name)
	w.BulkString("description")
	if f.described {
		w.BulkString(f.description)
	} else {
		w.Null()
	}
	w.BulkString("flags")
	names := f.flags.names()
	w.Set(len(names))
	for _, name := range names {
		w.Simple(name)
	}
}

var functionHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupScripting, Since: "7.0.0",
		Complexity: "O(1)",
		Summary:    "Describes the subcommands.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"DELETE <library>",
			"    Delete a library with its functions.",
			"DUMP",
			"    Return all libraries in one payload, for RESTORE.",
			"FLUSH [ASYNC|SYNC]",
			"    Delete all libraries.",
			"KILL",
			"    End the function that is running, if it has written nothing.",
			"LIST [LIBRARYNAME <pattern>] [WITHCODE]",
			"    Describe the libraries, or those whose names match, with their code if asked for.",
			"LOAD [REPLACE] <code>",
			"    Make a library, in place of one of its name if told so.",
			"RESTORE <payload> [FLUSH|APPEND|REPLACE]",
			"    Make the libraries of a payload: in place of all that there are, beside them, or in place of those of the",
			"    same names. If one of them cannot be made, none is.",
			"STATS",
			"    Describe the function that is running, and count libraries and functions.",
		)
		return nil
	},
}
