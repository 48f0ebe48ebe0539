package sets

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/sets"
)

// SRandMember returns random members.
var SRandMember = engine.Command{
	Spec: command.Spec{
		Name: "srandmember", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1) per member",
		Summary:    "Returns random members of a set.",
		Arity:      -2,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("count").Opt().From("2.6.0")},
		Tips:       []string{"nondeterministic_output"},
		History:    []command.Change{{Version: "2.6.0", Text: "Takes `count`."}},
	},
	Run: sRandMember,
}

func sRandMember(c *engine.Call) error {
	if len(c.Argv) > 3 {
		return engine.ErrSyntax
	}
	one, count := len(c.Argv) == 2, int64(1)
	if !one {
		var err error
		if count, err = c.DrawCount(2); err != nil {
			return err
		}
	}
	s, err := read(c, c.Key(1))
	switch {
	case err != nil:
		return err
	case one && s.Len() == 0:
		c.Reply.Null()
	case one:
		reply(c.Reply, s.Random(c.Rand))
	case s.Len() == 0 || count == 0:
		c.Reply.Array(0)
	case count < 0:
		repeated(c, s, -count)
	default:
		n := int(min(count, int64(s.Len())))
		c.Reply.Array(n)
		for m := range s.Sample(n, c.Rand) {
			reply(c.Reply, m)
		}
	}
	return nil
}

// repeated replies with n random members, which may repeat. n may be too large for any memory, so the loop stops when
// the client exceeds its output limit, for which it is closed.
func repeated(c *engine.Call, s sets.Set, n int64) {
	c.Reply.Array(int(n))
	for m := range s.Draws(n, c.Rand) {
		if c.Overflowing() {
			return
		}
		reply(c.Reply, m)
	}
}
