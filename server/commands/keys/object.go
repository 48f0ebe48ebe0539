package keys

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// Object groups the commands that inspect stored values without updating their access times.
var Object = engine.Command{
	Spec: command.Spec{
		Name: "object", Group: command.GroupGeneric, Since: "2.2.3",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands that look into stored values.",
		Arity:      -2,
	},
	Sub: []engine.Command{
		{
			Spec: command.Spec{
				Name: "encoding", Group: command.GroupGeneric, Since: "2.2.3",
				Complexity: "O(1)",
				Summary:    "Returns how the value at a key is represented in memory.",
				Arity:      3,
				Flags:      command.Readonly,
				Keys:       []command.KeySpec{command.KeyAt(2, command.RO, 0)},
				Args:       []command.Arg{command.KeyArg("key", 0)},
				Tips:       []string{"nondeterministic_output"},
			},
			Run: objectEncoding,
		},
		{
			Spec: command.Spec{
				Name: "freq", Group: command.GroupGeneric, Since: "4.0.0",
				Complexity: "O(1)",
				Summary:    "Returns the logarithmic counter of how often a key is used.",
				Arity:      3,
				Flags:      command.Readonly,
				Keys:       []command.KeySpec{command.KeyAt(2, command.RO, 0)},
				Args:       []command.Arg{command.KeyArg("key", 0)},
				Tips:       []string{"nondeterministic_output"},
			},
			Run: objectFreq,
		},
		{
			Spec: command.Spec{
				Name: "help", Group: command.GroupGeneric, Since: "6.2.0",
				Complexity: "O(1)",
				Summary:    "Lists the subcommands with a line on each.",
				Arity:      2,
				Flags:      command.Loading | command.Stale,
			},
			Run: objectHelp,
		},
		{
			Spec: command.Spec{
				Name: "idletime", Group: command.GroupGeneric, Since: "2.2.3",
				Complexity: "O(1)",
				Summary:    "Returns for how many seconds a key has not been used.",
				Arity:      3,
				Flags:      command.Readonly,
				Keys:       []command.KeySpec{command.KeyAt(2, command.RO, 0)},
				Args:       []command.Arg{command.KeyArg("key", 0)},
				Tips:       []string{"nondeterministic_output"},
			},
			Run: objectIdleTime,
		},
		{
			Spec: command.Spec{
				Name: "refcount", Group: command.GroupGeneric, Since: "2.2.3",
				Complexity: "O(1)",
				Summary:    "Returns how many references there are to the value at a key.",
				Arity:      3,
				Flags:      command.Readonly,
				Keys:       []command.KeySpec{command.KeyAt(2, command.RO, 0)},
				Args:       []command.Arg{command.KeyArg("key", 0)},
				Tips:       []string{"nondeterministic_output"},
			},
			Run: objectRefCount,
		},
	},
}

func objectEncoding(c *engine.Call) error {
	if en, ok := inspect(c); ok {
		c.Reply.BulkString(en.Encoding().String())
	}
	return nil
}

func objectRefCount(c *engine.Call) error {
	if _, ok := inspect(c); ok {
		c.Reply.Int(1) // This server never shares values between keys.
	}
	return nil
}

func objectIdleTime(c *engine.Call) error {
	en, ok := inspect(c)
	switch {
	case !ok:
	case c.Server.Evictor.AgesByFrequency():
		return errLFU
	default:
		c.Reply.Int(int64(en.Idle()))
	}
	return nil
}

func objectFreq(c *engine.Call) error {
	en, ok := inspect(c)
	switch {
	case !ok:
	case !c.Server.Evictor.AgesByFrequency():
		return errNoLFU
	default:
		c.Reply.Int(int64(en.Freq()))
	}
	return nil
}

func objectHelp(c *engine.Call) error {
	c.WriteHelp(
		"ENCODING <key>",
		"    Tell how the value at <key> is represented in memory.",
		"FREQ <key>",
		"    Tell how often <key> has been used lately, on a logarithmic scale. Needs an",
		"    LFU maxmemory policy.",
		"IDLETIME <key>",
		"    Tell for how many seconds <key> has not been used.",
		"REFCOUNT <key>",
		"    Tell how many references there are to the value at <key>.",
	)
	return nil
}

// inspect looks up the key of an OBJECT subcommand. The lookup counts as a keyspace hit or miss, but does not update
// the access time or publish an event. For a missing key, inspect writes the null reply and returns false.
func inspect(c *engine.Call) (store.Entry, bool) {
	en := c.Peek(c.Key(2))
	if !en.Exists() {
		c.Stats.KeyspaceMisses++
		c.Reply.Null()
		return en, false
	}
	c.Stats.KeyspaceHits++
	return en, true
}
