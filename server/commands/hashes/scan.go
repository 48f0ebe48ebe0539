package hashes

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store/block"
)

// HScan lists the fields a few at a time.
var HScan = engine.Command{
	Spec: command.Spec{
		Name: "hscan", Group: command.GroupHash, Since: "2.8.0",
		Complexity: "O(1) per call, O(N) for the whole walk over N fields",
		Summary:    "Walks through the fields of a hash a few at a time.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("cursor"),
			command.Pattern("pattern").Tok("MATCH").Opt(),
			command.Int("count").Tok("COUNT").Opt(),
			command.Token("novalues", "NOVALUES").Opt(),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: hScan,
}

func hScan(c *engine.Call) error {
	cursor, ok := args.ParseCursor(c.Argv[2])
	if !ok {
		return args.ErrCursor
	}
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	var o args.Scan
	if !v.has { // For a missing key, the options are not even parsed.
		o.Reply(c.Reply, 0, nil)
		return nil
	}
	if err := o.Parse(&c.Call, 3, args.OfHash); err != nil {
		return err
	}
	emit := func(k block.Block) {
		o.Seen += int64(k.Len())
		var at block.Cursor
		var room block.Digits
		for range k.Len() {
			name := k.NextKey(&at, &room)
			if !o.Matches(name) || v.past(k.DeadlineBefore(at)) {
				continue
			}
			c.Reply.Bulk(name)
			o.Sent++
			if !o.Bare {
				c.Reply.Bulk(k.ValueBefore(at, &room))
				o.Sent++
			}
		}
	}
	o.Reply(c.Reply, cursor, func(cursor uint64) uint64 { return v.hash.Scan(cursor, emit) })
	return nil
}
