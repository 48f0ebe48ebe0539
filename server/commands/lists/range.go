package lists

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
)

// LRange returns the elements in a range of indexes.
var LRange = engine.Command{
	Spec: command.Spec{
		Name: "lrange", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(N) for the N elements returned, whatever their place",
		Summary:    "Returns the elements between two places.",
		Arity:      4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("start"), command.Int("stop")},
	},
	Run: lrange,
}

// LTrim keeps only the elements in a range of indexes.
var LTrim = engine.Command{
	Spec: command.Spec{
		Name: "ltrim", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(N) for the N elements removed",
		Summary:    "Keeps the elements between two places and removes the others.",
		Arity:      4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("start"), command.Int("stop")},
	},
	Run: ltrim,
}

// places parses the start and stop indexes, arguments 2 and 3.
func places(c *engine.Call) (first, last int64, err error) {
	if first, err = c.Int(2); err == nil {
		last, err = c.Int(3)
	}
	return first, last, err
}

func lrange(c *engine.Call) error {
	first, last, err := places(c)
	if err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !en.Exists() {
		c.Reply.Array(0)
		return nil
	}
	l := lists.Of(en.Value())
	from, to := args.Elements(first, last, l.Len())
	c.Reply.Array(to - from)
	l.Each(from, to-from, replyEach(c))
	return nil
}

func ltrim(c *engine.Call) error {
	first, last, err := places(c)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	c.Reply.OK()
	if !w.Exists() {
		return nil
	}
	n := lists.Kind{}.Len(w.Entry().Value())
	from, to := args.Elements(first, last, n)
	if to-from == n {
		w.Event(configs.NotifyList, "ltrim")
		return nil
	}
	ed := w.Edit(lists.Kind{})
	lists.Delete(ed, to, n-to)
	lists.Delete(ed, 0, from)
	lists.Shrink(ed)
	w.DoneMany(n-(to-from), configs.NotifyList, "ltrim")
	return nil
}
