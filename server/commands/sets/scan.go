package sets

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// SScan lists the members of a set a few at a time.
var SScan = engine.Command{
	Spec: command.Spec{
		Name: "sscan", Group: command.GroupSet, Since: "2.8.0",
		Complexity: "O(1) per call, O(N) for the whole walk over N members",
		Summary:    "Walks through the members of a set a few at a time.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("cursor"),
			command.Pattern("pattern").Tok("MATCH").Opt(),
			command.Int("count").Tok("COUNT").Opt(),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: sScan,
}

func sScan(c *engine.Call) error {
	cursor, ok := args.ParseCursor(c.Argv[2])
	if !ok {
		return args.ErrCursor
	}
	s, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	var o args.Scan
	if s.Len() == 0 { // For a missing key, the options are not even parsed.
		o.Reply(c.Reply, 0, nil)
		return nil
	}
	if err := o.Parse(&c.Call, 3, args.OfSet); err != nil {
		return err
	}
	emit := func(member []byte) {
		o.Seen++
		if o.Matches(member) {
			c.Reply.Bulk(member)
			o.Sent++
		}
	}
	o.Reply(c.Reply, cursor, func(cursor uint64) uint64 { return s.Scan(cursor, emit) })
	return nil
}
