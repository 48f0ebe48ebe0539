package zsets

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// The commands that count members within a range.
var (
	ZCount = count("zcount", "2.0.0", "Counts the members within a range of scores.",
		byScore, command.Dbl("min"), command.Dbl("max"))
	ZLexCount = count("zlexcount", "2.8.9", "Counts the members within a range of texts, where all scores are the same.",
		byMember, command.Str("min"), command.Str("max"))
)

func count(name, since, summary string, b by, least, most command.Arg) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: since,
			Complexity: "O(log(N)) in a sorted set of N members",
			Summary:    summary,
			Arity:      4,
			Flags:      command.Readonly | command.Fast | command.Parallel,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
			Args:       []command.Arg{command.KeyArg("key", 0), least, most},
		},
		Run: func(c *engine.Call) error {
			var sp span
			if err := sp.parse(c, 2, 3, b); err != nil {
				return err
			}
			s, err := read(c, 1)
			if err != nil {
				return err
			}
			c.Reply.Int(int64(sp.count(s)))
			return nil
		},
	}
}
