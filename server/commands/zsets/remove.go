package zsets

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// ZRem removes members.
var ZRem = engine.Command{
	Spec: command.Spec{
		Name: "zrem", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: "O(M*log(N)) for M members of a sorted set of N",
		Summary:    "Removes members from a sorted set.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Many()},
		History:    []command.Change{{Version: "2.4.0", Text: "Takes several members."}},
	},
	Run: zRem,
}

func zRem(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	n := 0
	for _, member := range c.Argv[2:] {
		if p := zsets.Of(w.Entry()).Find(member); p.Found {
			ed := w.Edit(kind)
			ed.Batch(len(c.Argv) - 2)
			zsets.Remove(ed, &p)
			n++
		}
	}
	if n > 0 {
		w.DoneMany(n, configs.NotifyZset, "zrem")
	}
	c.Reply.Int(int64(n))
	return nil
}

// The commands that remove the members within a range.
var (
	ZRemRangeByRank = removeRange("zremrangebyrank", "2.0.0", "Removes the members within a range of ranks.",
		byRank, command.Int("start"), command.Int("stop"))
	ZRemRangeByScore = removeRange("zremrangebyscore", "1.2.0", "Removes the members within a range of scores.",
		byScore, command.Dbl("min"), command.Dbl("max"))
	ZRemRangeByLex = removeRange("zremrangebylex", "2.8.9",
		"Removes the members within a range of texts, where all scores are the same.",
		byMember, command.Str("min"), command.Str("max"))
)

func removeRange(name, since, summary string, b by, least, most command.Arg) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: since,
			Complexity: rangeComplexity,
			Summary:    summary,
			Arity:      4,
			Flags:      command.Write,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
			Args:       []command.Arg{command.KeyArg("key", 0), least, most},
		},
		Run: func(c *engine.Call) error { return zRemRange(c, b, name) },
	}
}

func zRemRange(c *engine.Call, b by, event string) error {
	o := rangeOptions{by: b}
	if err := o.parse(c, 2, false); err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	s := zsets.Of(w.Entry())
	var from, to int
	if b == byRank {
		from, to = o.ranks(s)
	} else {
		from, to = o.span.ranksToRemove(s)
	}
	if from < to {
		if o.span.ambiguous(s) {
			start, stop := rankWords(from, to)
			c.Effect([]byte("ZREMRANGEBYRANK"), c.Argv[1], start, stop)
		}
		zsets.RemoveRange(w.Edit(kind), from, to)
		w.DoneMany(to-from, configs.NotifyZset, event)
	}
	c.Reply.Int(int64(to - from))
	return nil
}
