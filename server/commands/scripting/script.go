package scripting

import (
	"maps"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
)

// Script groups the subcommands that manage the script cache and the running script.
var Script = engine.Command{
	Spec: command.Spec{
		Name: "script", Group: command.GroupScripting, Since: "2.6.0",
		Complexity: "Depends on subcommand.",
		Summary:    "Holds the commands about scripts.",
		Arity:      -2,
	},
	Sub: []engine.Command{
		scriptCached, scriptDebug, scriptExists, scriptFlush, scriptHelp, scriptKill, scriptLoad, scriptShow,
	},
}

var scriptLoad = engine.Command{
	Spec: command.Spec{
		Name: "load", Group: command.GroupScripting, Since: "2.6.0",
		Complexity: "O(N) for a script of N bytes.",
		Summary:    "Keeps a script for EVALSHA without running it.",
		Arity:      3,
		Flags:      command.NoScript | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
		Args:       []command.Arg{command.Str("script")},
	},
	Run: func(c *engine.Call) error {
		s := of(c)
		sc, name := s.cache.findText(c.Argv[2])
		isNews := sc == nil || sc.place != nil
		if sc == nil {
			var err error
			if sc, err = s.compile(c.Argv[2], name, false); err != nil {
				return err
			}
		}
		s.cache.keep(sc)
		sc.isImported = false
		if isNews {
			s.report(wordLoaded, c.Argv[2])
		}
		c.Reply.BulkString(sc.sha)
		return nil
	},
}

var scriptExists = engine.Command{
	Spec: command.Spec{
		Name: "exists", Group: command.GroupScripting, Since: "2.6.0",
		Complexity: "O(N) for N scripts that are asked for.",
		Summary:    "Tells which scripts the server knows.",
		Arity:      -3,
		Flags:      command.NoScript | command.Stale,
		Tips:       []string{"request_policy:all_shards", "response_policy:agg_logical_and"},
		Args:       []command.Arg{command.Str("sha1").Many()},
	},
	Run: func(c *engine.Call) error {
		c.Reply.Array(len(c.Argv) - 2)
		for _, sha := range c.Argv[2:] {
			known := int64(0)
			if of(c).cache.findFold(sha) != nil {
				known = 1
			}
			c.Reply.Int(known)
		}
		return nil
	},
}

var scriptShow = engine.Command{
	Spec: command.Spec{
		Name: "show", Group: command.GroupScripting, Since: "8.0.0",
		Complexity: "O(1).",
		Summary:    "Returns the text of a script that the server knows.",
		Arity:      3,
		Flags:      command.NoScript | command.Stale,
		Args:       []command.Arg{command.Str("sha1")},
	},
	Run: func(c *engine.Call) error {
		sc := of(c).cache.findFold(c.Argv[2])
		if sc == nil {
			return errNoScript
		}
		c.Reply.BulkString(sc.body)
		return nil
	},
}

var scriptCached = engine.Command{
	Spec: command.Spec{
		// The group keeps it out of @scripting, since an application must not come to read the scripts of others.
		Name: "cached", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N log N) for N scripts that the server knows.",
		Summary:    "Returns the names of all scripts that the server knows.",
		Arity:      2,
		Flags:      command.Admin | command.NoScript | command.Stale,
	},
	Run: func(c *engine.Call) error {
		names := slices.Sorted(maps.Keys(of(c).cache.bySHA))
		c.Reply.Array(len(names))
		for _, name := range names {
			c.Reply.BulkString(name)
		}
		return nil
	},
}

// flushType declares the ASYNC and SYNC options of a flush. They behave alike, since the garbage collector frees what
// is dropped.
var flushType = command.OneOf("flush-type", command.Token("async", "ASYNC"), command.Token("sync", "SYNC")).Opt()

// flushable reports whether the arguments of a FLUSH subcommand are valid.
func flushable(c *engine.Call) bool {
	return len(c.Argv) == 2 || len(c.Argv) == 3 && (c.Is(2, "async") || c.Is(2, "sync"))
}

var scriptFlush = engine.Command{
	Spec: command.Spec{
		Name: "flush", Group: command.GroupScripting, Since: "2.6.0",
		Complexity: "O(N) for N scripts that the server knows",
		Summary:    "Forgets all scripts.",
		Arity:      -2,
		Flags:      command.NoScript | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
		Args:       []command.Arg{flushType.From("6.2.0")},
		History:    []command.Change{{Version: "6.2.0", Text: "There are the words ASYNC and SYNC."}},
	},
	Run: func(c *engine.Call) error {
		if !flushable(c) {
			return errFlushScripts
		}
		of(c).flushScripts()
		of(c).report(wordFlushed, nil)
		c.Reply.OK()
		return nil
	},
}

var scriptDebug = engine.Command{
	Spec: command.Spec{
		Name: "debug", Group: command.GroupScripting, Since: "3.2.0",
		Complexity: "O(1)",
		Summary:    "Has the next script stop at its lines, for the client to look into it.",
		Arity:      -3,
		Flags:      command.NoScript,
		Args: []command.Arg{
			command.OneOf("mode", command.Token("yes", "YES"), command.Token("sync", "SYNC"), command.Token("no", "NO")),
			command.Str("engine").Opt().From("9.1.0"),
		},
	},
	Run: func(c *engine.Call) error {
		d := &of(c).debugger
		switch {
		case len(c.Argv) > 4:
			return c.ErrSubcommandSyntax()
		case len(c.Reply.Buf) > 0:
			return errDebugPipeline
		case len(c.Argv) == 4 && !strings.EqualFold(string(c.Argv[3]), engineName):
			return errDebugEngine(c.Argv[3])
		case c.Is(2, "no"):
			d.disable()
		case c.Is(2, "yes"), c.Is(2, "sync"):
			c.Client.Pin()
			d.enable(c.Client, c.Is(2, "yes"))
		default:
			return errDebugMode
		}
		c.Reply.OK()
		return nil
	},
}

var scriptKill = engine.Command{
	Spec: command.Spec{
		Name: "kill", Group: command.GroupScripting, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Ends the script that is running, if it has written nothing.",
		Arity:      2,
		Flags:      command.NoScript | command.AllowBusy,
		Tips:       []string{"request_policy:all_shards", "response_policy:one_succeeded"},
	},
	Run: func(c *engine.Call) error { return of(c).run.kill(c, false) },
}

var scriptHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupScripting, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Describes the subcommands.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"CACHED",
			"    Return the names of all scripts that the server knows.",
			"DEBUG (YES|SYNC|NO) [<engine>]",
			"    Have the next script stop at its lines: YES on a copy of the data, SYNC on the data itself.",
			"EXISTS <sha1> [<sha1> ...]",
			"    Tell for each script whether the server knows it.",
			"FLUSH [ASYNC|SYNC]",
			"    Forget all scripts.",
			"KILL",
			"    End the script that is running, if it has written nothing.",
			"LOAD <script>",
			"    Keep a script without running it, and return its name for EVALSHA.",
			"SHOW <sha1>",
			"    Return the text of a script.",
		)
		return nil
	},
}
