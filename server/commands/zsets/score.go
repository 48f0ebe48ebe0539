package zsets

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// ZCard counts members.
var ZCard = engine.Command{
	Spec: command.Spec{
		Name: "zcard", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: "O(1)",
		Summary:    "Returns the number of members of a sorted set.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: func(c *engine.Call) error {
		s, err := read(c, 1)
		if err != nil {
			return err
		}
		c.Reply.Int(int64(s.Len()))
		return nil
	},
}

// ZScore returns a member's score.
var ZScore = engine.Command{
	Spec: command.Spec{
		Name: "zscore", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: "O(1)",
		Summary:    "Returns the score of a member.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member")},
	},
	Run: func(c *engine.Call) error {
		s, err := read(c, 1)
		if err != nil {
			return err
		}
		if p := s.Find(c.Argv[2]); p.Found {
			c.Reply.Double(p.Score)
		} else {
			c.Reply.Null()
		}
		return nil
	},
}

// ZMScore returns the scores of several members.
var ZMScore = engine.Command{
	Spec: command.Spec{
		Name: "zmscore", Group: command.GroupSortedSet, Since: "6.2.0",
		Complexity: "O(N) for N members",
		Summary:    "Returns the scores of several members.",
		Arity:      -3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Many()},
	},
	Run: func(c *engine.Call) error {
		s, err := read(c, 1)
		if err != nil {
			return err
		}
		members := c.Argv[2:]
		c.Reply.Array(len(members))
		for _, member := range members {
			if p := s.Find(member); p.Found {
				c.Reply.Double(p.Score)
			} else {
				c.Reply.Null()
			}
		}
		return nil
	},
}

// The commands that return a member's rank.
var (
	ZRank    = rank("zrank", "Returns the rank of a member, the one with the lowest score having rank 0.", false)
	ZRevRank = rank("zrevrank", "Returns the rank of a member, the one with the highest score having rank 0.", true)
)

func rank(name, summary string, down bool) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: "2.0.0",
			Complexity: "O(log(N)) in a sorted set of N members",
			Summary:    summary,
			Arity:      -3,
			Flags:      command.Readonly | command.Fast | command.Parallel,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
			Args: []command.Arg{
				command.KeyArg("key", 0), command.Str("member"), command.Token("withscore", "WITHSCORE").Opt(),
			},
			History: []command.Change{{Version: "7.2.0", Text: "Knows `WITHSCORE`."}},
		},
		Run: func(c *engine.Call) error { return replyRank(c, down) },
	}
}

func replyRank(c *engine.Call, down bool) error {
	withScore := len(c.Argv) == 4
	switch {
	case len(c.Argv) > 4:
		return session.ErrArity(c.Cmd)
	case withScore && !c.Is(3, "withscore"):
		return engine.ErrSyntax
	}
	s, err := read(c, 1)
	if err != nil {
		return err
	}
	n, score, ok := s.Rank(c.Argv[2])
	if down {
		n = s.Len() - 1 - n
	}
	w := c.Reply
	switch {
	case !ok && withScore:
		w.NullArray()
	case !ok:
		w.Null()
	case withScore:
		w.Array(2)
		w.Int(int64(n))
		w.Double(score)
	default:
		w.Int(int64(n))
	}
	return nil
}
