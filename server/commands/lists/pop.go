package lists

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
)

// The commands that take elements from an end.
var (
	LPop = popping("lpop", "Takes the first elements of a list.", left)
	RPop = popping("rpop", "Takes the last elements of a list, the last one first.", right)
)

func popping(name, summary string, at end) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupList, Since: "1.0.0",
			Complexity: "O(N) for the N elements returned",
			Summary:    summary,
			Arity:      -2,
			Flags:      command.Write | command.Fast,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
			Args:       []command.Arg{command.KeyArg("key", 0), command.Int("count").Opt().From("6.2.0")},
			History:    []command.Change{{Version: "6.2.0", Text: "Takes `count`."}},
		},
		Run: func(c *engine.Call) error { return pop(c, at) },
	}
}

func pop(c *engine.Call, at end) error {
	many, n := len(c.Argv) == 3, int64(1)
	if many {
		var err error
		if n, err = atLeast(c, 2, 0, engine.ErrNotPositive); err != nil {
			return err
		}
	} else if len(c.Argv) > 3 {
		return session.ErrArity(c.Cmd)
	}
	w, err := c.Write(c.Key(1), store.List)
	switch {
	case err != nil:
		return err
	case !w.Exists() && many:
		c.Reply.NullArray()
	case !w.Exists():
		c.Reply.Null()
	case !many:
		takeOne(c, &w, at)
	case n == 0:
		c.Reply.Array(0)
	default:
		take(c, &w, at, n)
	}
	return nil
}
