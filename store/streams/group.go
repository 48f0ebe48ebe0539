package streams

import (
	"bytes"
	"encoding/binary"
	"unsafe"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/spine"
)

// group is what a group of consumers is, in the arena; its name follows it.
type group struct {
	last      ID
	read      int64 // entries that were delivered, or ReadUnknown
	pending   mem.Ref
	consumers vector // by name
	numbers   vector // consumers by their number; a free place has the next one, as spare has
	spare     uint64 // 1 + a free number, or 0
	name      uint64 // its length
}

// consumer is what a consumer is, in the arena; its name follows it.
type consumer struct {
	seen    int64 // Unix ms of the last attempt to read
	active  int64 // Unix ms of the last that succeeded, or -1
	pending mem.Ref
	number  uint32
	name    uint32
}

const (
	groupBytes    = int(unsafe.Sizeof(group{}))
	consumerBytes = int(unsafe.Sizeof(consumer{}))

	// ReadUnknown stands for a number of entries that cannot be told.
	ReadUnknown = -1
	// NeverActive is when a consumer that was given nothing was active.
	NeverActive = -1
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

// In returns the group for changing it. A view from before the edit began must not be written through: it misses the
// cuts that the edit has opened.
func (g Group) In(ed *store.Edit) Group { return Group{Open(ed), g.ref} }

// Stream returns the stream of the group.
func (g Group) Stream() Stream { return g.s }

func (g Group) rec() *group       { return mem.At[group](g.s.a, g.ref) }
func (c Consumer) rec() *consumer { return mem.At[consumer](c.g.s.a, c.ref) }

// Name returns the group's name, good until it is destroyed.
func (g Group) Name() []byte {
	return g.s.a.Bytes(g.ref, groupBytes+int(g.rec().name))[groupBytes:]
}

// Name returns the consumer's name, good until it is deleted.
func (c Consumer) Name() []byte {
	return c.g.s.a.Bytes(c.ref, consumerBytes+int(c.rec().name))[consumerBytes:]
}

func (g Group) queue() queue    { return g.s.queue(g.rec().pending, groupWords) }
func (c Consumer) queue() queue { return c.g.s.queue(c.rec().pending, consumerWords) }

// search finds a name among those of a vector, which are in order.
func search(a *mem.Arena, v *vector, name []byte, nameOf func(mem.Ref) []byte) (at int, found bool) {
	lo, hi := 0, int(v.n)
	for lo < hi {
		mid := (lo + hi) / 2
		switch bytes.Compare(nameOf(mem.Ref(*v.at(a, mid))), name) {
		case 0:
			return mid, true
		case 1:
			hi = mid
		default:
			lo = mid + 1
		}
	}
	return lo, false
}

func (s Stream) searchGroup(name []byte) (int, bool) {
	return search(s.a, &s.root().groups, name, func(r mem.Ref) []byte { return Group{s, r}.Name() })
}

func (g Group) searchConsumer(name []byte) (int, bool) {
	return search(g.s.a, &g.rec().consumers, name, func(r mem.Ref) []byte { return Consumer{g, r}.Name() })
}

// Groups returns how many groups there are.
func (s Stream) Groups() int { return int(s.root().groups.n) }

// GroupAt returns group i in the order of names.
func (s Stream) GroupAt(i int) Group { return Group{s, mem.Ref(*s.root().groups.at(s.a, i))} }

// Group returns the group of a name.
func (s Stream) Group(name []byte) (Group, bool) {
	i, ok := s.searchGroup(name)
	if !ok {
		return Group{}, false
	}
	return s.GroupAt(i), true
}

// CreateGroup makes a group that has been delivered the entries up to an ID. It fails if there is one of that name.
func (s Stream) CreateGroup(name []byte, last ID, read int64) (Group, bool) {
	i, ok := s.searchGroup(name)
	if ok {
		return Group{}, false
	}
	defer s.measure(s.a.Used())
	g := Group{s, s.a.AllocZero(groupBytes + len(name))}
	*g.rec() = group{last: last, read: read, pending: spine.New(s.a, true), name: uint64(len(name))}
	copy(g.Name(), name)
	s.root().groups.insert(s.a, i, uint64(g.ref))
	return g, true
}

// Destroy removes the group with all that is pending. To free that may take long, so it becomes a stream of its own,
// without entries, which goes as deleted ones do.
func (g Group) Destroy(ed *store.Edit) {
	g = g.In(ed)
	s, bytes := g.s, g.bytes()
	s.finish(g.queue())
	for i := range g.Consumers() {
		s.finish(g.ConsumerAt(i).queue())
	}
	i, _ := s.searchGroup(g.Name())
	used := s.a.Used()
	s.root().groups.remove(s.a, i)
	s.measure(used)
	s.root().bytes -= uint64(bytes)
	gone := create(s.a, s.limits)
	used = s.a.Used()
	gone.root().groups.insert(s.a, 0, uint64(g.ref))
	gone.measure(used)
	gone.root().bytes += uint64(bytes)
	ed.Drop(store.StreamNodes, binary.LittleEndian.AppendUint64(nil, uint64(gone.ref)))
}

// bytes returns the memory that the group takes.
func (g Group) bytes() int {
	r, q := g.rec(), g.queue()
	n := mem.Cap(groupBytes+int(r.name)) + q.Bytes() + r.consumers.bytes() + r.numbers.bytes()
	for i := range g.Consumers() {
		c := g.ConsumerAt(i)
		q := c.queue()
		n += mem.Cap(consumerBytes+int(c.rec().name)) + q.Bytes()
	}
	return n
}

// drainStep is how much is freed in one go where all of it goes.
const drainStep = 1 << 20

// drain frees some of the group, about n pending entries, at last the group itself, and reports whether there is more.
func (g Group) drain(n int) bool {
	r := g.rec()
	for r.consumers.n > 0 {
		if n <= 0 {
			return true
		}
		last := int(r.consumers.n) - 1
		c := Consumer{g, mem.Ref(*r.consumers.at(g.s.a, last))}
		q := c.queue()
		n -= 1 + min(n, q.entries())
		if q.Drain(n/queueRun + 1) {
			return true
		}
		g.s.a.Free(c.ref, consumerBytes+int(c.rec().name))
		r.consumers.remove(g.s.a, last)
	}
	if q := g.queue(); q.Drain(n/queueRun + 1) {
		return true
	}
	r.numbers.free(g.s.a)
	g.s.a.Free(g.ref, groupBytes+int(r.name))
	return false
}

// LastID returns the ID up to which entries were delivered.
func (g Group) LastID() ID { return g.rec().last }

// Read returns how many entries were delivered, or ReadUnknown.
func (g Group) Read() int64 { return g.rec().read }

// SetID sets both.
func (g Group) SetID(last ID, read int64) { g.rec().last, g.rec().read = last, read }

// Consumers returns how many consumers there are.
func (g Group) Consumers() int { return int(g.rec().consumers.n) }

// ConsumerAt returns consumer i in the order of names.
func (g Group) ConsumerAt(i int) Consumer {
	return Consumer{g, mem.Ref(*g.rec().consumers.at(g.s.a, i))}
}

// Consumer returns the consumer of a name.
func (g Group) Consumer(name []byte) (Consumer, bool) {
	i, ok := g.searchConsumer(name)
	if !ok {
		return Consumer{}, false
	}
	return g.ConsumerAt(i), true
}

// CreateConsumer makes a consumer that is seen now. It fails if there is one of that name.
func (g Group) CreateConsumer(name []byte, now int64) (Consumer, bool) {
	i, ok := g.searchConsumer(name)
	if ok {
		return Consumer{}, false
	}
	a, r := g.s.a, g.rec()
	defer g.s.measure(a.Used())
	c := Consumer{g, a.AllocZero(consumerBytes + len(name))}
	number := r.spare - 1
	if r.spare == 0 {
		number = uint64(r.numbers.n)
		r.numbers.insert(a, int(number), 0)
	} else {
		r.spare = *r.numbers.at(a, int(number))
	}
	*r.numbers.at(a, int(number)) = uint64(c.ref)
	*c.rec() = consumer{
		seen: now, active: NeverActive, pending: spine.New(a, true), number: uint32(number), name: uint32(len(name)),
	}
	copy(c.Name(), name)
	r.consumers.insert(a, i, uint64(c.ref))
	return c, true
}

// Delete removes the consumer and what is pending for it, and returns how many entries that were.
func (c Consumer) Delete() (entries int) {
	a, r := c.g.s.a, c.g.rec()
	defer c.g.s.measure(a.Used())
	all, own := c.g.queue(), c.queue()
	entries = own.entries()
	all.removeOf(c.rec().number, &own)
	c.g.s.finish(own)
	for own.Drain(drainStep) {
		continue
	}
	i, _ := c.g.searchConsumer(c.Name())
	r.consumers.remove(a, i)
	number := int(c.rec().number)
	*r.numbers.at(a, number) = r.spare
	r.spare = uint64(number) + 1
	a.Free(c.ref, consumerBytes+int(c.rec().name))
	return entries
}

// Seen returns when the consumer last asked for entries, Unix ms.
func (c Consumer) Seen() int64 { return c.rec().seen }

// Active returns when the consumer was last given an entry, Unix ms, or NeverActive.
func (c Consumer) Active() int64 { return c.rec().active }

// See notes that the consumer has asked for entries, SetActive that it was given one.
func (c Consumer) See(now int64) { c.rec().seen = now }

// SetActive notes that the consumer was given an entry.
func (c Consumer) SetActive(now int64) { c.rec().active = now }
