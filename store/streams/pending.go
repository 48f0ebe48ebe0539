package streams

import "valkey/store/mem"

// Pending returns how many entries are pending in the group.
func (g Group) Pending() int {
	q := g.queue()
	return q.entries()
}

// Pending returns how many entries are pending for the consumer.
func (c Consumer) Pending() int {
	q := c.queue()
	return q.entries()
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

// From returns the first pending entry with an ID or a higher one.
func (g Group) From(id ID) (Pending, bool) {
	q := g.queue()
	return q.from(id)
}

// Each hands over the pending entries from an ID on until emit returns false. Nothing must change meanwhile.
func (g Group) Each(from ID, emit func(Pending) bool) {
	q := g.queue()
	q.each(from, emit)
}

// Each is Group.Each for the entries of the consumer.
func (c Consumer) Each(from ID, emit func(Pending) bool) {
	own, all := c.queue(), c.g.queue()
	own.each(from, func(p Pending) bool {
		p, _ = all.get(p.ID)
		return emit(p)
	})
}

// From is Group.From among the entries of the consumer.
func (c Consumer) From(id ID) (Pending, bool) {
	own := c.queue()
	p, ok := own.from(id)
	if !ok {
		return p, false
	}
	return c.g.Get(p.ID)
}

// eachFrom is Each from entry i on.
func (c Consumer) eachFrom(i int, emit func(Pending) bool) {
	own, all := c.queue(), c.g.queue()
	own.eachFrom(i, func(p Pending) bool {
		p, _ = all.get(p.ID)
		return emit(p)
	})
}

// Owner returns the consumer for which an entry is pending.
func (g Group) Owner(p Pending) Consumer {
	return Consumer{g, mem.Ref(*g.rec().numbers.at(g.s.a, int(p.consumer)))}
}

// Deliver makes an entry pending for the consumer, whomever it belonged to.
func (c Consumer) Deliver(p Pending) {
	defer c.g.s.measure(c.g.s.a.Used())
	all, own := c.g.queue(), c.queue()
	old, found := all.get(p.ID)
	p.consumer = c.rec().number
	all.put(p)
	if found && old.consumer == p.consumer {
		return
	}
	if found {
		other := c.g.Owner(old).queue()
		other.remove(p.ID)
	}
	own.put(p)
}

// Ack removes a pending entry and reports whether it was there.
func (g Group) Ack(id ID) bool {
	defer g.s.measure(g.s.a.Used())
	q := g.queue()
	p, found := q.remove(id)
	if found {
		own := g.Owner(p).queue()
		own.remove(id)
	}
	return found
}
