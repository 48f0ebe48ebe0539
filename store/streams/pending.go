package streams

import "valkey/store/mem"

// Pending returns how many entries are pending in the group.
func (g Group) Pending() int {
	q := g.queue()
	return q.Len()
}

// Pending returns how many entries are pending for the consumer.
func (c Consumer) Pending() int {
	q := c.queue()
	return q.Len()
}

// PendingRange returns the lowest and the highest ID that is pending; there must be one.
func (g Group) PendingRange() (first, last ID) {
	q := g.queue()
	p, _ := q.from(ID{})
	return p.ID, q.last()
}

// Get returns a pending entry.
func (g Group) Get(id ID) (Pending, bool) {
	q := g.queue()
	return q.get(id)
}

// From returns the first pending entry whose ID is at least id.
func (g Group) From(id ID) (Pending, bool) {
	q := g.queue()
	return q.from(id)
}

// Each visits the pending entries whose ID is at least from, until emit returns false. The group must not change
// meanwhile.
func (g Group) Each(from ID, emit func(Pending) bool) {
	q := g.queue()
	q.each(from, emit)
}

// Each is Group.Each for the entries of the consumer.
func (c Consumer) Each(from ID, emit func(Pending) bool) {
	own := c.queue()
	own.each(from, emit)
}

// Referenced reports whether some group has yet to read or to acknowledge the entry id.
func (s Stream) Referenced(id ID) bool {
	for g := range s.EachGroup {
		if _, pending := g.Get(id); pending || g.LastID().Compare(id) < 0 {
			return true
		}
	}
	return false
}

// Owner returns the consumer for which an entry is pending.
func (g Group) Owner(p Pending) Consumer {
	return Consumer{g, mem.Ref(*g.rec().numbers.at(g.s.a, int(p.consumer)))}
}

// Deliver makes p pending for the consumer, taking it from any previous owner, and reports whether it was already
// pending.
func (c Consumer) Deliver(p Pending) (again bool) {
	defer c.g.s.measure(c.g.s.a.Used())
	own := c.queue()
	p.consumer = c.rec().number
	old, again := c.g.put(p)
	if again && old.consumer != p.consumer {
		other := c.g.Owner(old).queue()
		other.remove(p.ID)
	}
	own.put(p)
	return again
}

// Redeliver calls update for up to n of the consumer's pending entries whose ID is at least from, and stores the
// delivery time and count that it returns. update must not change the group.
func (c Consumer) Redeliver(from ID, n int64, update func(p Pending) Pending) {
	defer c.g.s.measure(c.g.s.a.Used())
	own := c.queue()
	pl, _ := own.seek(from)
	var room run
	for node, more := pl.node, own.Nodes() > 0; more && n > 0; node, more = own.Next(node) {
		list := own.list(node, room[:0])
		for i, p := range list {
			if n > 0 && p.ID.Compare(from) >= 0 {
				list[i] = update(p)
				c.g.put(list[i])
				n--
			}
		}
		own.rewrite(node, list)
	}
}

// Ack removes a pending entry and reports whether it was there.
func (g Group) Ack(id ID) bool {
	defer g.s.measure(g.s.a.Used())
	p, found := g.remove(id)
	if found {
		own := g.Owner(p).queue()
		own.remove(id)
	}
	return found
}
