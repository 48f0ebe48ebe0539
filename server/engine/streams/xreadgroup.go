package streams

import (
	"cmp"
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XReadGroup lists what has come to several streams and nobody else of a group has been given.
var XReadGroup = engine.Command{
	Spec: command.Spec{
		Name: "xreadgroup", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(M) for M entries returned of each stream, so O(1) with a small COUNT",
		Summary: "Delivers new entries of several streams to a consumer of a group, or lists what is pending for it; can " +
			"wait for the first.",
		Arity: -7,
		Flags: command.Write | command.Blocking | command.NotesReaders,
		Keys:  []command.KeySpec{command.KeyRangeAfter("STREAMS", 4, -1, 1, command.RO, command.Access).Half()},
		Args: []command.Arg{
			command.Block("group-block", command.Str("group"), command.Str("consumer")).Tok("GROUP"),
			command.Int("count").Tok("COUNT").Opt(), command.Int("milliseconds").Tok("BLOCK").Opt(),
			command.Token("noack", "NOACK").Opt(), streamsArg,
		},
	},
	Run: func(c *engine.Call) error {
		c.NoEffect() // of itself: what it did is told entry by entry
		return readStreams(c, true)
	},
}

// readGroup delivers new entries to the consumer, or lists its pending ones from an ID on. It reports whether it has
// written something.
func (o *readOptions) readGroup(c *engine.Call, key int, above streams.ID) (served bool, err error) {
	w, err := c.ReadWrite(c.Key(key), store.Stream)
	if err != nil {
		return false, err
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	g, _ := s.Group(o.name)
	consumer, created := findConsumer(c, g, o.consumer)
	t := teller{c, c.Argv[key], g}
	if created && o.noAck {
		t.tellConsumer(o.consumer)
	}
	top, ok := s.Top()
	delivered := int64(0)
	switch {
	case above != newEntries:
		served = true
		o.begin(c, key)
		from, _ := above.Next()
		delivered = o.listPending(c, s, consumer, from)
	case ok && top.Compare(g.LastID()) > 0:
		served = true
		o.begin(c, key)
		delivered = o.deliver(&t, s, consumer)
	}
	changes := 0
	for _, change := range [...]bool{served, created} {
		if change {
			changes++
		}
	}
	switch {
	case created:
		w.DoneMany(changes, configs.NotifyStream, "xgroup-createconsumer")
	case delivered > 0:
		w.DoneMany(changes, noEvent, "")
	default:
		w.Noted(int64(changes))
	}
	return served, nil
}

// noEvent is the class of a change that WATCH and tracking see, and subscribers do not.
const noEvent configs.NotifyFlags = 0

// findConsumer returns a consumer, which is made if there is none, and notes that it has been seen.
func findConsumer(c *engine.Call, g streams.Group, name []byte) (consumer streams.Consumer, created bool) {
	consumer, ok := g.Consumer(name)
	if !ok {
		consumer, created = g.CreateConsumer(name, c.NowMs())
	}
	consumer.See(c.NowMs())
	return consumer, created
}

// deliver writes what the group has not been delivered yet, and makes it pending for the consumer.
func (o *readOptions) deliver(t *teller, s streams.Stream, consumer streams.Consumer) int64 {
	c, advanced := t.c, false
	from, _ := t.g.LastID().Next()
	r := s.Range(from, streams.MaxID, false)
	mark, n := c.Reply.Later(), int64(0)
	for (o.count == 0 || n < o.count) && r.Next() {
		advanced = t.g.Advance(r.ID) || advanced
		writeEntry(c.Reply, &r)
		n++
		if o.noAck {
			continue
		}
		p := streams.Pending{ID: r.ID, At: c.NowMs(), Count: 1}
		consumer.Deliver(p)
		consumer.SetActive(c.NowMs())
		t.tellClaim(nil, p, consumer)
	}
	c.Reply.EndArray(mark, int(n))
	if advanced {
		t.tellLastID()
	}
	return n
}

// listPending writes what is pending for a consumer, each entry as delivered once more; one that is deleted has no
// fields.
func (o *readOptions) listPending(c *engine.Call, s streams.Stream, consumer streams.Consumer, from streams.ID) int64 {
	mark, n, entries := c.Reply.Later(), int64(0), s.Finder()
	consumer.Redeliver(from, cmp.Or(o.count, math.MaxInt64), func(p streams.Pending) streams.Pending {
		n++
		if !entries.Find(p.ID) {
			c.Reply.Array(2)
			writeID(c.Reply, p.ID)
			c.Reply.NullArray()
			return p
		}
		writeEntry(c.Reply, &entries.Range)
		p.At = c.NowMs()
		p.Count++
		return p
	})
	c.Reply.EndArray(mark, int(n))
	return n
}
