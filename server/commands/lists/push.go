package lists

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
)

// The commands that push elements onto an end of a list. The X variants do so only if the list exists.
var (
	LPush  = pushing("lpush", "Adds elements in front of a list, one after the other.", "1.0.0", "2.4.0", left, false)
	RPush  = pushing("rpush", "Adds elements behind a list.", "1.0.0", "2.4.0", right, false)
	LPushX = pushing("lpushx", "Adds elements in front of a list that exists.", "2.2.0", "4.0.0", left, true)
	RPushX = pushing("rpushx", "Adds elements behind a list that exists.", "2.2.0", "4.0.0", right, true)
)

func pushing(name, summary, since, many string, at end, existing bool) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupList, Since: since,
			Complexity: "O(N) for N elements",
			Summary:    summary,
			Arity:      -3,
			Flags:      command.Write | command.DenyOOM | command.Fast,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
			Args:       []command.Arg{command.KeyArg("key", 0), command.Str("element").Many()},
			History:    []command.Change{{Version: many, Text: "Takes several elements."}},
		},
		Run: func(c *engine.Call) error { return pushAll(c, at, existing) },
	}
}

func pushAll(c *engine.Call, at end, existing bool) error {
	w, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if existing && !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	elements := c.Argv[2:]
	size := 0
	for _, e := range elements {
		size += len(e)
	}
	ed := w.Edit(lists.Kind{})
	lists.Grow(ed, size, len(elements))
	lists.PushAll(ed, elements, at == right)
	c.Reply.Int(int64(lists.Kind{}.Len(ed.Value())))
	w.DoneMany(len(elements), configs.NotifyList, at.pushed())
	return nil
}
