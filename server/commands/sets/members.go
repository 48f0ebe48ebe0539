package sets

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/sets"
)

// SMembers returns all members.
var SMembers = engine.Command{
	Spec: command.Spec{
		Name: "smembers", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(N) for N members",
		Summary:    "Returns all members of a set.",
		Arity:      2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
		Tips:       []string{"nondeterministic_output_order"},
	},
	Run: sMembers,
}

// SCard counts the members.
var SCard = engine.Command{
	Spec: command.Spec{
		Name: "scard", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Returns how many members a set has.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: sCard,
}

// SIsMember looks for a member.
var SIsMember = engine.Command{
	Spec: command.Spec{
		Name: "sismember", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Tells whether something is a member of a set.",
		Arity:      -3,
		LastWord:   "XX",
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("member"), command.Token("xx", "XX").Opt().From("9.2.0"),
		},
		History: []command.Change{{Version: "9.2.0", Text: "Knows `XX`, with which a missing key gives -1."}},
	},
	Run: sIsMember,
}

// SMIsMember looks for several members.
var SMIsMember = engine.Command{
	Spec: command.Spec{
		Name: "smismember", Group: command.GroupSet, Since: "6.2.0",
		Complexity: "O(1) per member",
		Summary:    "Returns for each of several values whether it is a member of a set.",
		Arity:      -3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Many()},
	},
	Run: sMIsMember,
}

// read returns the set at k. A missing key yields an empty set.
func read(c *engine.Call, k engine.KeyName) (sets.Set, error) {
	en, err := c.ReadTyped(k, store.Set)
	return sets.Of(en), err
}

func sMembers(c *engine.Call) error {
	s, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	replyAll(c.Reply, s)
	return nil
}

func sCard(c *engine.Call) error {
	s, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	c.Reply.Int(int64(s.Len()))
	return nil
}

func sIsMember(c *engine.Call) error {
	mustExist := len(c.Argv) == 4
	s, err := read(c, c.Key(1))
	switch {
	case err != nil:
		return err
	case mustExist && s.Len() == 0:
		c.Reply.Int(-1)
	default:
		c.Reply.Int(isMember(s, c.Argv[2]))
	}
	return nil
}

func isMember(s sets.Set, text []byte) int64 {
	if s.Has(text) {
		return 1
	}
	return 0
}

func sMIsMember(c *engine.Call) error {
	s, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	c.Reply.Array(len(c.Argv) - 2)
	for _, m := range c.Argv[2:] {
		c.Reply.Int(isMember(s, m))
	}
	return nil
}
