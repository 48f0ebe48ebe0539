package streams

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XPending shows what is pending in a group.
var XPending = engine.Command{
	Spec: command.Spec{
		Name: "xpending", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N entries returned, or looked at with IDLE; without a range O(N) for N consumers",
		Summary:    "Shows how much is pending in a group, or lists it.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"),
			command.Block("filters",
				command.Int("min-idle-time").Tok("IDLE").Opt().From("6.2.0"),
				command.Str("start"), command.Str("end"), command.Int("count"), command.Str("consumer").Opt()).Opt(),
		},
		Tips:    []string{"nondeterministic_output"},
		History: []command.Change{{Version: "6.2.0", Text: "Takes the option `IDLE`, and `(` excludes an end of the range."}},
	},
	Run: pending,
}

// pendingOptions holds the filters of XPENDING. lists is false for the summary form, which has none.
type pendingOptions struct {
	lists    bool
	idle     int64
	from, to streams.ID
	count    int64
	// consumer restricts the list to one consumer; nil means all.
	consumer []byte
}

func (o *pendingOptions) parse(c *engine.Call) (err error) {
	argc := len(c.Argv)
	if argc == 3 {
		return nil
	}
	if argc < 6 || argc > 9 {
		return engine.ErrSyntax
	}
	o.lists = true
	i := 3
	if c.Is(i, "idle") {
		if o.idle, err = c.Int(i + 1); err != nil {
			return err
		}
		i += 2
		if argc < i+3 {
			return engine.ErrSyntax
		}
	}
	if o.count, err = c.Int(i + 2); err != nil {
		return err
	}
	if o.from, err = startID(c.Argv[i]); err != nil {
		return err
	}
	if o.to, err = endID(c.Argv[i+1]); err != nil {
		return err
	}
	if i+3 < argc {
		o.consumer = c.Argv[i+3]
	}
	return nil
}

func pending(c *engine.Call) error {
	var o pendingOptions
	if err := o.parse(c); err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	var g streams.Group
	ok := en.Exists()
	if ok {
		g, ok = streams.Of(en.Value()).Group(c.Argv[2])
	}
	if !ok {
		return errNoGroup(c.Argv[1], c.Argv[2])
	}
	if !o.lists {
		writePendingSummary(c, g)
		return nil
	}
	each := g.Each
	if o.consumer != nil {
		consumer, ok := g.Consumer(o.consumer)
		if !ok {
			c.Reply.Array(0)
			return nil
		}
		each = consumer.Each
	}
	o.list(c, g, each)
	return nil
}

func writePendingSummary(c *engine.Call, g streams.Group) {
	w, total := c.Reply, g.Pending()
	w.Array(4)
	w.Int(int64(total))
	if total == 0 {
		w.Null()
		w.Null()
		w.NullArray()
		return
	}
	first, last := g.PendingRange()
	writeID(w, first)
	writeID(w, last)
	mark, n := w.Later(), 0
	for consumer := range g.EachConsumer {
		if own := consumer.Pending(); own > 0 {
			w.Array(2)
			w.Bulk(consumer.Name())
			w.BulkInt(int64(own))
			n++
		}
	}
	w.EndArray(mark, n)
}

func (o *pendingOptions) list(c *engine.Call, g streams.Group, each func(streams.ID, func(streams.Pending) bool)) {
	w, now := c.Reply, c.Wall().Ms()
	mark, n := w.Later(), int64(0)
	if o.count > 0 {
		each(o.from, func(p streams.Pending) bool {
			if p.ID.Compare(o.to) > 0 {
				return false
			}
			if o.idle != 0 && now-p.At < o.idle {
				return true
			}
			w.Array(4)
			writeID(w, p.ID)
			w.Bulk(g.Owner(p).Name())
			w.Int(max(now-p.At, 0))
			w.Int(p.Count)
			n++
			return n < o.count
		})
	}
	w.EndArray(mark, int(n))
}
