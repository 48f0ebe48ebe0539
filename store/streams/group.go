package streams

import (
	"encoding/binary"
	"math"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/spine"
)

// group is the arena record of a consumer group.
type group struct {
	last ID
	// read is the number of entries delivered to the group, or ReadUnknown.
	read      int64
	pending   mem.Ref
	consumers directory[consumer]
	// numbers maps consumer numbers to their records. The unused elements form a free list that starts at spare; each
	// holds 1 + the next unused number, or 0.
	numbers vector
	// spare is the head of the free list in numbers: 1 + an unused consumer number, or 0 if there is none.
	spare uint64

	// deliveries indexes all pending entries by delivery time, if indexed is set; see Stalest.
	deliveries directory[delivery]
	indexed    bool
}

// consumer is the arena record of a consumer.
type consumer struct {
	// seen is the time of the last attempt to read, in Unix milliseconds.
	seen int64
	// active is the time of the last successful read, in Unix milliseconds, or NeverActive.
	active  int64
	pending mem.Ref
	number  uint32
}

const (
	// ReadUnknown stands for a count of entries read that cannot be determined.
	ReadUnknown = -1
	// NeverActive is the active time of a consumer that has never been delivered an entry.
	NeverActive = -1
	// ReleasedName names the consumer that has the entries which XNACK has released. In Redis they have no owner,
	// which Valkey's formats cannot express; its XPENDING shows this name for them too.
	ReleasedName = ""
)

// Group is a view of a group of consumers.
type Group struct {
	s   Stream
	ref mem.Ref
}

// Consumer is a view of a consumer.
type Consumer struct {
	g   Group
	ref mem.Ref
}

// In returns a view of the group for changing it within ed. Never write through a view from before the edit began: it
// would not notify the running snapshots that the edit has attached to the value.
func (g Group) In(ed *store.Edit) Group { return Group{Open(ed), g.ref} }

// Stream returns the stream of the group.
func (g Group) Stream() Stream { return g.s }

func (g Group) rec() *group       { return mem.At[group](g.s.a, g.ref) }
func (c Consumer) rec() *consumer { return mem.At[consumer](c.g.s.a, c.ref) }

// Name returns the group's name, valid until the group is destroyed.
func (g Group) Name() []byte { return nameOf[group](g.s.a, g.ref) }

// Name returns the consumer's name, valid until the consumer is deleted.
func (c Consumer) Name() []byte { return nameOf[consumer](c.g.s.a, c.ref) }

func (g Group) queue() queue    { return g.s.queue(g.rec().pending, false) }
func (c Consumer) queue() queue { return c.g.s.queue(c.rec().pending, true) }

// Groups returns how many groups there are.
func (s Stream) Groups() int { return s.root().groups.len(s.a) }

// GroupAt returns group i in the order of names.
func (s Stream) GroupAt(i int) Group { return Group{s, s.root().groups.at(s.a, i)} }

// EachGroup yields the groups in the order of names. None may be created or destroyed meanwhile.
func (s Stream) EachGroup(yield func(Group) bool) {
	s.root().groups.each(s.a, func(r mem.Ref) bool { return yield(Group{s, r}) })
}

// Group returns the group of a name.
func (s Stream) Group(name []byte) (Group, bool) {
	r, ok := s.root().groups.find(s.a, name)
	return Group{s, r}, ok
}

// CreateGroup creates a group with the given last delivered ID and count of entries read. It returns false if the name
// is taken.
func (s Stream) CreateGroup(name []byte, last ID, read int64) (Group, bool) {
	if _, ok := s.Group(name); ok {
		return Group{}, false
	}
	defer s.measure(s.a.Used())
	return Group{s, s.root().groups.add(s.a, name, group{last: last, read: read, pending: spine.New(s.a, true)})}, true
}

// smallGroupBytes is the size of the largest group that Destroy frees at once.
const smallGroupBytes = 8 << 10

// Destroy removes the group with its pending entries. Freeing a large group takes long, so it is moved into an
// otherwise empty stream, which is freed incrementally like a deleted value.
func (g Group) Destroy(ed *store.Edit) {
	g = g.In(ed)
	s, bytes := g.s, mem.Cap(recordBytes[group](g.Name()))+g.outside()
	s.finish(g.queue())
	for c := range g.EachConsumer {
		s.finish(c.queue())
	}
	used := s.a.Used()
	if bytes <= smallGroupBytes {
		g.drain(new(math.MaxInt))
		s.root().groups.remove(s.a, g.ref)
		s.measure(used)
		return
	}
	s.root().groups.unlink(s.a, g.ref)
	s.measure(used)
	s.root().bytes -= uint64(bytes)
	gone := create(s.a, s.limits)
	used = s.a.Used()
	gone.root().groups.link(s.a, g.ref)
	gone.measure(used)
	gone.root().bytes += uint64(bytes)
	ed.Drop(store.StreamNodes, binary.LittleEndian.AppendUint64(nil, uint64(gone.ref)))
}

// outside returns how many bytes the group takes besides its own record: for its pending entries, consumers and
// indexes.
func (g Group) outside() int {
	r, q := g.rec(), g.queue()
	own := q.Bytes() + r.numbers.bytes() + r.deliveries.bytes(g.s.a, nil)
	return own + r.consumers.bytes(g.s.a, func(c mem.Ref) int {
		q := Consumer{g, c}.queue()
		return q.Bytes()
	})
}

// drain frees what the group's record refers to, about *budget pending entries at a time, and reports whether there is
// more.
func (g Group) drain(budget *int) (more bool) {
	r, all := g.rec(), g.queue()
	more = r.consumers.drain(g.s.a, budget, func(c mem.Ref) bool {
		own := Consumer{g, c}.queue()
		return own.drain(budget)
	})
	if more || r.deliveries.drain(g.s.a, budget, nil) || all.drain(budget) {
		return true
	}
	r.numbers.free(g.s.a)
	return false
}

// LastID returns the ID up to which entries were delivered.
func (g Group) LastID() ID { return g.rec().last }

// Read returns how many entries were delivered, or ReadUnknown.
func (g Group) Read() int64 { return g.rec().read }

// SetID sets the group's last delivered ID and its count of entries read.
func (g Group) SetID(last ID, read int64) { g.rec().last, g.rec().read = last, read }

// Consumers returns how many consumers there are.
func (g Group) Consumers() int { return g.rec().consumers.len(g.s.a) }

// ConsumerAt returns consumer i in the order of names.
func (g Group) ConsumerAt(i int) Consumer { return Consumer{g, g.rec().consumers.at(g.s.a, i)} }

// EachConsumer yields the consumers in the order of names. None may be created or deleted meanwhile.
func (g Group) EachConsumer(yield func(Consumer) bool) {
	g.rec().consumers.each(g.s.a, func(r mem.Ref) bool { return yield(Consumer{g, r}) })
}

// Consumer returns the consumer of a name.
func (g Group) Consumer(name []byte) (Consumer, bool) {
	r, ok := g.rec().consumers.find(g.s.a, name)
	return Consumer{g, r}, ok
}

// CreateConsumer creates a consumer whose seen time is now. It returns false if the name is taken.
func (g Group) CreateConsumer(name []byte, now int64) (Consumer, bool) {
	if _, ok := g.Consumer(name); ok {
		return Consumer{}, false
	}
	a, r := g.s.a, g.rec()
	defer g.s.measure(a.Used())
	number := int(r.spare) - 1
	if r.spare == 0 {
		number = int(r.numbers.n)
		r.numbers.grow(a)
	} else {
		r.spare = *r.numbers.at(a, number)
	}
	fresh := consumer{seen: now, active: NeverActive, pending: spine.New(a, true), number: uint32(number)}
	c := Consumer{g, r.consumers.add(a, name, fresh)}
	*r.numbers.at(a, number) = uint64(c.ref)
	return c, true
}

// Delete removes the consumer and its pending entries, and returns the number of those entries.
func (c Consumer) Delete() (entries int) {
	a, r := c.g.s.a, c.g.rec()
	defer c.g.s.measure(a.Used())
	own, number := c.queue(), c.rec().number
	entries = own.Len()
	own.each(ID{}, func(p Pending) bool {
		c.g.remove(p.ID)
		return true
	})
	c.g.s.finish(own)
	own.Drain(math.MaxInt)
	*r.numbers.at(a, int(number)) = r.spare
	r.spare = uint64(number) + 1
	r.consumers.remove(a, c.ref)
	return entries
}

// Seen returns when the consumer last asked for entries, Unix ms.
func (c Consumer) Seen() int64 { return c.rec().seen }

// Active returns when the consumer was last given an entry, Unix ms, or NeverActive.
func (c Consumer) Active() int64 { return c.rec().active }

// See records now as the time at which the consumer last asked for entries.
func (c Consumer) See(now int64) { c.rec().seen = now }

// SetActive records now as the time at which the consumer was last given an entry.
func (c Consumer) SetActive(now int64) { c.rec().active = now }
