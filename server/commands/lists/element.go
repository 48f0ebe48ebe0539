package lists

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
)

// LLen returns the length.
var LLen = engine.Command{
	Spec: command.Spec{
		Name: "llen", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Returns the length of a list.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: llen,
}

// LIndex returns one element.
var LIndex = engine.Command{
	Spec: command.Spec{
		Name: "lindex", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(1) but for a thousandth of the list's length",
		Summary:    "Returns the element at a place.",
		Arity:      3,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("index")},
	},
	Run: lindex,
}

// LSet replaces one element.
var LSet = engine.Command{
	Spec: command.Spec{
		Name: "lset", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(1) but for a thousandth of the list's length",
		Summary:    "Replaces the element at a place.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("index"), command.Str("element")},
	},
	Run: lset,
}

// LInsert adds an element beside another.
var LInsert = engine.Command{
	Spec: command.Spec{
		Name: "linsert", Group: command.GroupList, Since: "2.2.0",
		Complexity: "O(N) for the N elements before the pivot",
		Summary:    "Adds an element before or behind the first that equals a pivot.",
		Arity:      5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("where", command.Token("before", "BEFORE"), command.Token("after", "AFTER")),
			command.Str("pivot"),
			command.Str("element"),
		},
	},
	Run: linsert,
}

// LRem removes elements that equal a given value.
var LRem = engine.Command{
	Spec: command.Spec{
		Name: "lrem", Group: command.GroupList, Since: "1.0.0",
		Complexity: "O(N) for a list of N elements",
		Summary:    "Removes elements that equal a text: the first, the last, or all.",
		Arity:      4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("count"), command.Str("element")},
	},
	Run: lrem,
}

func llen(c *engine.Call) error {
	en, err := c.ReadTyped(c.Key(1), store.List)
	if err != nil {
		return err
	}
	n := 0
	if en.Exists() {
		n = en.Elements()
	}
	c.Reply.Int(int64(n))
	return nil
}

// place converts index i, which counts from the end if negative, to a position in a list of n elements. It also reports
// whether the position is in range.
func place(i int64, n int) (int, bool) {
	if i < 0 {
		i += int64(n)
	}
	return int(i), i >= 0 && i < int64(n)
}

func lindex(c *engine.Call) error {
	en, err := c.ReadTyped(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !en.Exists() {
		c.Reply.Null()
		return nil
	}
	i, err := c.Int(2)
	if err != nil {
		return err
	}
	l := lists.Of(en.Value())
	if at, ok := place(i, l.Len()); ok {
		reply(c.Reply, l.Get(at))
	} else {
		c.Reply.Null()
	}
	return nil
}

func lset(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !w.Exists() {
		return engine.ErrNoKey
	}
	i, err := c.Int(2)
	if err != nil {
		return err
	}
	at, ok := place(i, lists.Kind{}.Len(w.Entry().Value()))
	if !ok {
		return engine.ErrOutOfRange
	}
	ed := w.Edit(lists.Kind{})
	lists.Grow(ed, len(c.Argv[3]), 1)
	lists.Set(ed, at, c.Argv[3])
	lists.Shrink(ed)
	c.Reply.OK()
	w.Done(configs.NotifyList, "lset")
	return nil
}

func linsert(c *engine.Call) error {
	behind := c.Is(2, "after")
	if !behind && !c.Is(2, "before") {
		return engine.ErrSyntax
	}
	w, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	l := lists.Of(w.Entry().Value())
	at := l.Find(c.Argv[3], false)
	if at < 0 {
		c.Reply.Int(-1)
		return nil
	}
	ed := w.Edit(lists.Kind{})
	lists.Grow(ed, len(c.Argv[4]), 1)
	lists.Insert(ed, at, behind, c.Argv[4])
	c.Reply.Int(int64(lists.Kind{}.Len(ed.Value())))
	w.Done(configs.NotifyList, "linsert")
	return nil
}

func lrem(c *engine.Call) error {
	n, err := long(c, 2)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	l, back := lists.Of(w.Entry().Value()), n < 0
	at := l.Find(c.Argv[3], back)
	if at < 0 {
		c.Reply.Int(0)
		return nil
	}
	if n == 0 {
		n = int64(l.Len())
	}
	ed := w.Edit(lists.Kind{})
	removed := lists.Remove(ed, at, c.Argv[3], int(max(n, -n)), back)
	lists.Shrink(ed)
	c.Reply.Int(int64(removed))
	w.DoneMany(removed, configs.NotifyList, "lrem")
	return nil
}
