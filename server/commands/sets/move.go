package sets

import (
	"bytes"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/sets"
)

// SMove moves a member from a set to another.
var SMove = engine.Command{
	Spec: command.Spec{
		Name: "smove", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Moves a member from a set to another.",
		Arity:      4,
		Flags:      command.Write | command.Fast,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Delete), command.KeyAt(2, command.RW, command.Insert),
		},
		Args: []command.Arg{command.KeyArg("source", 0), command.KeyArg("destination", 1), command.Str("member")},
	},
	Run: sMove,
}

func sMove(c *engine.Call) error {
	from, err := c.Write(c.Key(1), store.Set)
	to, errTo := c.Write(c.Key(2), store.Set)
	switch member := c.Argv[3]; {
	case err != nil:
		return err
	case !from.Exists():
		c.Reply.Int(0) // Even if the destination has the wrong type.
	case errTo != nil:
		return errTo
	case bytes.Equal(c.Argv[1], c.Argv[2]), !sets.Of(from.Entry()).Has(member):
		c.Reply.Int(isMember(sets.Of(from.Entry()), member))
	default:
		sets.Remove(from.Edit(kind), member)
		from.Done(configs.NotifySet, "srem")
		if !sets.Of(to.Entry()).Has(member) {
			ed := to.Edit(kind)
			sets.Expect(ed, member, 1)
			sets.Add(ed, member)
			to.Done(configs.NotifySet, "sadd")
		}
		c.Reply.Int(1)
	}
	return nil
}
