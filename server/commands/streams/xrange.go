package streams

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XRange lists entries from one ID to another.
var XRange = engine.Command{
	Spec: command.Spec{
		Name: "xrange", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N entries returned, so O(1) with a small COUNT",
		Summary:    "Lists the entries of a stream between two IDs.",
		Arity:      -4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("start"), command.Str("end"), command.Int("count").Tok("COUNT").Opt(),
		},
		History: []command.Change{{Version: "6.2.0", Text: "`(` excludes an end of the range."}},
	},
	Run: func(c *engine.Call) error { return listRange(c, 2, 3, false) },
}

// XRevRange is XRANGE from the highest ID down.
var XRevRange = engine.Command{
	Spec: command.Spec{
		Name: "xrevrange", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N entries returned, so O(1) with a small COUNT",
		Summary:    "Lists the entries of a stream between two IDs, the latest first.",
		Arity:      -4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("end"), command.Str("start"), command.Int("count").Tok("COUNT").Opt(),
		},
		History: []command.Change{{Version: "6.2.0", Text: "`(` excludes an end of the range."}},
	},
	Run: func(c *engine.Call) error { return listRange(c, 3, 2, true) },
}

func listRange(c *engine.Call, start, end int, backward bool) error {
	from, err := startID(c.Argv[start])
	if err != nil {
		return err
	}
	to, err := endID(c.Argv[end])
	if err != nil {
		return err
	}
	count, none := int64(0), false
	for i := 4; i < len(c.Argv); i += 2 {
		if !c.Is(i, "count") || i+1 == len(c.Argv) {
			return engine.ErrSyntax
		}
		if count, err = c.Int(i + 1); err != nil {
			return err
		}
		none = count <= 0
	}
	en, err := c.ReadTyped(c.Key(1), store.Stream)
	switch {
	case err != nil:
		return err
	case !en.Exists():
		c.Reply.Array(0)
	case none:
		c.Reply.NullArray()
	default:
		r := streams.Of(en.Value()).Range(from, to, backward)
		writeEntries(c.Reply, &r, count)
	}
	return nil
}

// XLen counts entries.
var XLen = engine.Command{
	Spec: command.Spec{
		Name: "xlen", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Counts the entries of a stream.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: func(c *engine.Call) error {
		en, err := c.ReadTyped(c.Key(1), store.Stream)
		if err != nil {
			return err
		}
		n := 0
		if en.Exists() {
			n = en.Elements()
		}
		c.Reply.Int(int64(n))
		return nil
	},
}
