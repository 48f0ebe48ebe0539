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

// XReadGroup delivers to a consumer the entries that its group has not been given yet, or lists the consumer's pending
// entries.
var XReadGroup = engine.Command{
	Spec: command.Spec{
		Name: "xreadgroup", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(M) for M entries returned of each stream, so O(1) with a small COUNT",
		Summary: "Delivers new entries of several streams to a consumer of a group, or lists what is pending for it; can " +
			"wait for the first.",
		Arity:    -7,
		Flags:    command.Write | command.Blocking | command.NotesReaders,
		Keys:     []command.KeySpec{command.KeyRangeAfter("STREAMS", 4, -1, 1, command.RO, command.Access).Half()},
		FindKeys: findReadKeys,
		Args: []command.Arg{
			command.Block("group-block", command.Str("group"), command.Str("consumer")).Tok("GROUP"),
			command.Int("count").Tok("COUNT").Opt(), command.Int("milliseconds").Tok("BLOCK").Opt(),
			command.Int("min-idle-time").Tok("CLAIM").Opt().From("8.4.0"),
			command.Token("noack", "NOACK").Opt(), streamsArg,
		},
	},
	Run: func(c *engine.Call) error {
		c.NoEffect() // The command itself is not replicated; its changes are recorded entry by entry.
		return readStreams(c, true)
	},
}

// readGroup serves the stream at argument key. If above is newEntries it delivers new entries to the consumer;
// otherwise it lists the consumer's pending entries after that ID. served reports whether it wrote to the reply.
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
	fresh, delivered := ok && top.Compare(g.LastID()) > 0, int64(0)
	var stale []streams.Pending
	if o.claims && above == newEntries {
		stale = o.findStale(c, g)
	}
	switch {
	case above != newEntries:
		served = true
		o.begin(c, key)
		from, _ := above.Next()
		delivered = o.listPending(&t, consumer, from)
	case fresh || len(stale) > 0:
		served = true
		o.begin(c, key)
		mark := c.Reply.Later()
		claimStale(&t, consumer, stale)
		delivered = o.deliver(&t, consumer, int64(len(stale)))
		c.Reply.EndArray(mark, int(delivered))
	}
	if created && !o.noAck {
		t.tellUnclaimed(consumer)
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

// noEvent is the event class for a change that WATCH and client tracking see, but that publishes no keyspace event.
const noEvent configs.NotifyFlags = 0

// findConsumer returns the named consumer, creating it if needed, and updates its seen-time.
func findConsumer(c *engine.Call, g streams.Group, name []byte) (consumer streams.Consumer, created bool) {
	consumer, ok := g.Consumer(name)
	if !ok {
		consumer, created = g.CreateConsumer(name, c.Wall().Ms())
	}
	consumer.See(c.Wall().Ms())
	return consumer, created
}

// deliver writes the entries not yet delivered to the group, and makes them pending for consumer unless NOACK is given.
// n is the number of entries already in the reply, which count toward COUNT; deliver returns the new total.
func (o *readOptions) deliver(t *teller, consumer streams.Consumer, n int64) int64 {
	c, advanced := t.c, false
	from, more := t.g.LastID().Next()
	r := t.g.Stream().Range(from, streams.MaxID, false)
	for more && (o.count == 0 || n < o.count) && r.Next() {
		advanced = t.g.Advance(r.ID) || advanced
		n++
		if o.claims {
			writeClaimed(c.Reply, &r, 0, 0)
		} else {
			writeEntry(c.Reply, &r)
		}
		if o.noAck {
			continue
		}
		p := streams.Pending{ID: r.ID, At: c.Wall().Ms(), Count: 1}
		consumer.Deliver(p)
		consumer.SetActive(c.Wall().Ms())
		t.tellClaim(nil, p, consumer)
	}
	if advanced {
		t.tellLastID()
	}
	return n
}

// parseClaim parses argument i as the min-idle-time of CLAIM, an option of Redis 8.4.
func (o *readOptions) parseClaim(c *engine.Call, i int) (err error) {
	o.claims = true
	if !o.group {
		return errReadClaim
	}
	if o.idle, err = option(c, i, errReadClaimIdle); err == nil && o.idle < 0 {
		err = errReadClaimSign
	}
	return err
}

// findStale returns the pending entries that have been idle long enough for CLAIM. It also lowers o.retryAt to the time
// when the next entry will qualify.
func (o *readOptions) findStale(c *engine.Call, g streams.Group) (stale []streams.Pending) {
	now, entries := c.Wall().Ms(), g.Stream().Finder()
	// next is the delivery time of the next entry to become claimable. If none is waiting, that is an entry delivered now.
	next := now
	for p := range g.Stalest {
		if now-p.At < o.idle {
			next = min(next, p.At)
			break
		}
		if !entries.Find(p.ID) {
			continue
		}
		if stale = append(stale, p); int64(len(stale)) == o.count {
			break
		}
	}
	if due := max(next+min(o.idle, math.MaxInt64-now), now); o.retryAt == 0 || due < o.retryAt {
		o.retryAt = due
	}
	return stale
}

// claimStale writes the stale entries to the reply, and makes them pending for consumer.
func claimStale(t *teller, consumer streams.Consumer, stale []streams.Pending) {
	now, entries := t.c.Wall().Ms(), t.g.Stream().Finder()
	for _, p := range stale {
		entries.Find(p.ID)
		writeClaimed(t.c.Reply, &entries.Range, now-p.At, p.Count)
		p.At = now
		p.CountDelivery()
		consumer.Deliver(p)
		consumer.SetActive(now)
		t.tellClaim(nil, p, consumer)
	}
}

// listPending writes the consumer's pending entries from the ID from on, and counts another delivery for each. A
// deleted entry is written with null instead of its fields.
func (o *readOptions) listPending(t *teller, consumer streams.Consumer, from streams.ID) int64 {
	c := t.c
	mark := c.Reply.Later()
	n := int64(0)
	entries := t.g.Stream().Finder()
	consumer.Redeliver(from, cmp.Or(o.count, math.MaxInt64), func(p streams.Pending) streams.Pending {
		n++
		if !entries.Find(p.ID) {
			c.Reply.Array(2)
			writeID(c.Reply, p.ID)
			c.Reply.NullArray()
			return p
		}
		writeEntry(c.Reply, &entries.Range)
		p.At = c.Wall().Ms()
		p.CountDelivery()
		t.tellClaim(nil, p, consumer)
		return p
	})
	c.Reply.EndArray(mark, int(n))
	return n
}
