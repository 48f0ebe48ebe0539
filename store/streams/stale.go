package streams

import (
	"encoding/binary"

	"valkey/store/mem"
)

// A group can have an index of its pending entries by delivery time. It takes four times the memory of the pending
// entry lists, so it is built only when Stalest first needs it, and is neither copied nor saved.

// delivery is a record in a group's index of pending entries by delivery time. It is empty, since its key holds all the
// data; see deliveryName.
type delivery struct{}

const (
	timeBytes = 6
	timeMax   = 1<<(8*timeBytes) - 1
)

// deliveryName returns p's key in the index of pending entries: its delivery time, then its ID, both big-endian so that
// keys sort by time.
func deliveryName(p Pending) (name [timeBytes + idBytes]byte) {
	binary.BigEndian.PutUint64(name[:], uint64(min(max(p.At, 0), timeMax))<<(64-8*timeBytes))
	p.ID.appendBinary(name[:timeBytes])
	return name
}

// Stalest yields the pending entries in order of delivery time, oldest first. The group must not change meanwhile. The
// call may build an index by delivery time, so it counts as a change of the stream.
func (g Group) Stalest(yield func(Pending) bool) {
	a := g.s.a
	r := g.rec()
	all := g.queue()
	if !r.indexed {
		used := a.Used()
		r.indexed = true
		all.each(ID{}, func(p Pending) bool {
			g.index(p)
			return true
		})
		g.s.measure(used)
	}
	r.deliveries.each(a, func(record mem.Ref) bool {
		p, _ := all.get(readID(nameOf[delivery](a, record)[timeBytes:]))
		return yield(p)
	})
}

// put adds p to the group's pending entries and their index by delivery time. If an entry has the same ID, put replaces
// and returns it.
func (g Group) put(p Pending) (old Pending, found bool) {
	all := g.queue()
	if old, found = all.put(p); found {
		g.unindex(old)
	}
	g.index(p)
	return old, found
}

// remove takes an entry out of the group's pending entries and their index by delivery time.
func (g Group) remove(id ID) (old Pending, found bool) {
	all := g.queue()
	if old, found = all.remove(id); found {
		g.unindex(old)
	}
	return old, found
}

func (g Group) index(p Pending) {
	if r := g.rec(); r.indexed {
		name := deliveryName(p)
		r.deliveries.add(g.s.a, name[:], delivery{})
	}
}

func (g Group) unindex(p Pending) {
	if r := g.rec(); r.indexed {
		name := deliveryName(p)
		record, _ := r.deliveries.find(g.s.a, name[:])
		r.deliveries.remove(g.s.a, record)
	}
}
