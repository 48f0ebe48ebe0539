package admin

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/engine/cmdstats"
)

// SlowLog is the SLOWLOG command, which shows only the log of slow commands. CommandLog shows all three command logs.
var SlowLog = engine.Command{
	Spec: command.Spec{
		Name: "slowlog", Group: command.GroupServer, Since: "2.2.12",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands about the log of slow calls.",
		Arity:      -2,
	},
	Sub: []engine.Command{slowLogGet, slowLogHelp, slowLogLen, slowLogReset},
}

// slowLogDefault is how many entries SLOWLOG GET returns when no count is given.
const slowLogDefault = 10

var slowLogGet = engine.Command{
	Spec: command.Spec{
		Name: "get", Group: command.GroupServer, Since: "2.2.12",
		Complexity: "O(N) for the N entries returned",
		Summary:    "Lists the latest entries of the slow log.",
		Arity:      -2,
		Flags:      command.Admin | command.Loading | command.Stale,
		Args:       []command.Arg{command.Int("count").Opt()}, // WITHORIGIN is left out, so COMMAND DOCS matches Valkey.
		Tips:       []string{"request_policy:all_nodes", "nondeterministic_output"},
		History: []command.Change{
			{Version: "4.0.0", Text: "Shows the client's address and name."},
		},
	},
	Run: func(c *engine.Call) error {
		// Client libraries fail on a seventh field that is not a number, so the origin (the client's real address behind a
		// front port) is sent only on request.
		args := len(c.Argv)
		withOrigin := args > 2 && c.Is(args-1, "withorigin")
		if withOrigin {
			args--
		}
		switch args {
		case 2:
			writeLog(c, cmdstats.LogSlow, slowLogDefault, withOrigin)
			return nil
		case 3:
			return getLog(c, cmdstats.LogSlow, withOrigin)
		}
		return c.ErrSubcommandSyntax()
	},
}

var slowLogLen = engine.Command{
	Spec: command.Spec{
		Name: "len", Group: command.GroupServer, Since: "2.2.12",
		Complexity: "O(1)",
		Summary:    "Counts the entries of the slow log.",
		Arity:      2,
		Flags:      command.Admin | command.Loading | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"},
	},
	Run: func(c *engine.Call) error { return countLog(c, cmdstats.LogSlow) },
}

var slowLogReset = engine.Command{
	Spec: command.Spec{
		Name: "reset", Group: command.GroupServer, Since: "2.2.12",
		Complexity: "O(N) for N entries",
		Summary:    "Empties the slow log.",
		Arity:      2,
		Flags:      command.Admin | command.Loading | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
	},
	Run: func(c *engine.Call) error { return resetLog(c, cmdstats.LogSlow) },
}

var slowLogHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"GET [<count>] [WITHORIGIN]",
			"    Show the latest <count> entries, 10 if not given, all if -1. An entry is",
			"    its id, Unix time, microseconds, arguments, the client's address and name.",
			"    WITHORIGIN adds the client's own address if it has come through a front port.",
			"LEN",
			"    Count the entries.",
			"RESET",
			"    Drop all entries.",
		)
		return nil
	},
}

// CommandLog shows the three logs: slow commands, large requests, large replies.
var CommandLog = engine.Command{
	Spec: command.Spec{
		Name: "commandlog", Group: command.GroupServer, Since: "8.1.0",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands about the logs of slow and large calls.",
		Arity:      -2,
	},
	Sub: []engine.Command{commandLogGet, commandLogHelp, commandLogLen, commandLogReset},
}

var commandLogGet = engine.Command{
	Spec: command.Spec{
		Name: "get", Group: command.GroupServer, Since: "8.1.0",
		Complexity: "O(N) for the N entries returned",
		Summary:    "Lists the latest entries of one of the command logs.",
		Arity:      4,
		Flags:      command.Admin | command.Loading | command.Stale,
		Args:       []command.Arg{command.Int("count"), logType},
		Tips:       []string{"request_policy:all_nodes", "nondeterministic_output"},
	},
	Run: func(c *engine.Call) error {
		if _, err := logCount(c); err != nil {
			return err
		}
		kind, err := logKind(c, 3)
		if err != nil {
			return err
		}
		return getLog(c, kind, false)
	},
}

var commandLogLen = engine.Command{
	Spec: command.Spec{
		Name: "len", Group: command.GroupServer, Since: "8.1.0",
		Complexity: "O(1)",
		Summary:    "Counts the entries of one of the command logs.",
		Arity:      3,
		Flags:      command.Admin | command.Loading | command.Stale,
		Args:       []command.Arg{logType},
		Tips:       []string{"request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"},
	},
	Run: onNamedLog(countLog),
}

var commandLogReset = engine.Command{
	Spec: command.Spec{
		Name: "reset", Group: command.GroupServer, Since: "8.1.0",
		Complexity: "O(N) for N entries",
		Summary:    "Empties one of the command logs.",
		Arity:      3,
		Flags:      command.Admin | command.Loading | command.Stale,
		Args:       []command.Arg{logType},
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
	},
	Run: onNamedLog(resetLog),
}

var commandLogHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "8.1.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"GET <count> <type>",
			"    Show the latest <count> entries of a log, all if -1. An entry is its id,",
			"    Unix time, a measure, the arguments, the client's address and name. The",
			"    measure is microseconds (slow) or bytes (large-request, large-reply).",
			"LEN <type>",
			"    Count the entries of a log.",
			"RESET <type>",
			"    Drop all entries of a log.",
		)
		return nil
	},
}

var logType = command.OneOf("type", command.Token("slow", "SLOW"), command.Token("large-request", "LARGE-REQUEST"),
	command.Token("large-reply", "LARGE-REPLY"))

// onNamedLog returns the handler for a subcommand whose only argument names a log.
func onNamedLog(run func(*engine.Call, cmdstats.LogKind) error) engine.Handler {
	return func(c *engine.Call) error {
		kind, err := logKind(c, 2)
		if err != nil {
			return err
		}
		return run(c, kind)
	}
}

func logKind(c *engine.Call, i int) (cmdstats.LogKind, error) {
	switch {
	case c.Is(i, "slow"):
		return cmdstats.LogSlow, nil
	case c.Is(i, "large-request"):
		return cmdstats.LogLargeRequest, nil
	case c.Is(i, "large-reply"):
		return cmdstats.LogLargeReply, nil
	}
	return 0, errLogKind
}

// logCount parses argument 2, the number of entries wanted; -1 means all.
func logCount(c *engine.Call) (int, error) {
	n, err := c.Int(2)
	if err != nil || n < -1 {
		return 0, errLogCount
	}
	return int(n), nil
}

func getLog(c *engine.Call, kind cmdstats.LogKind, withOrigin bool) error {
	n, err := logCount(c)
	if err != nil {
		return err
	}
	writeLog(c, kind, n, withOrigin)
	return nil
}

// writeLog writes the newest n entries, or all for -1.
func writeLog(c *engine.Call, kind cmdstats.LogKind, n int, withOrigin bool) {
	log, w := c.Server.Metrics.Log(kind), c.Reply
	if n < 0 || n > log.Len() {
		n = log.Len()
	}
	fields := 6
	if withOrigin {
		fields++
	}
	w.Array(n)
	for entry := range log.Newest(n) {
		w.Array(fields)
		w.Int(entry.ID)
		w.Int(entry.UnixTime)
		w.Int(entry.Value)
		w.Array(len(entry.Argv))
		for _, a := range entry.Argv {
			w.BulkString(a)
		}
		w.BulkString(entry.Peer)
		w.BulkString(entry.Name)
		if withOrigin {
			w.BulkString(entry.Origin)
		}
	}
}

func countLog(c *engine.Call, kind cmdstats.LogKind) error {
	c.Reply.Int(int64(c.Server.Metrics.Log(kind).Len()))
	return nil
}

func resetLog(c *engine.Call, kind cmdstats.LogKind) error {
	c.Server.Metrics.Log(kind).Reset()
	c.Reply.OK()
	return nil
}
