package spine

import (
	"valkey/internal/invariant"
	"valkey/store/mem"
)

// A node's memory is its head and what the head says: free bytes, the run, free bytes. A large element has no head and
// no free bytes.
type nodeHead struct {
	start uint32 // of the run, behind the head
	room  uint32 // bytes behind the head
}

const (
	nodeHeadBytes = 8

	// A node that grows gets a quarter more than it needs, at most growthMax: on the side where it grew.
	growthShift = 2
	growthMax   = 1 << 10
	// shrinkSlack is how many bytes of a node may be free before it moves to smaller memory.
	shrinkSlack = 2 << 10
)

// Count returns how many elements a node has.
func (s *Spine) Count(n Node) int { return s.descriptor(n).count() }

// Size returns the bytes of a node's elements.
func (s *Spine) Size(n Node) int { return s.descriptor(n).size() }

// Plain reports whether a node is one large element, whose bytes are not packed.
func (s *Spine) Plain(n Node) bool { return s.descriptor(n).place&plainBit != 0 }

func (s *Spine) nodeRef(n Node) mem.Ref { return s.descriptor(n).ref() }

func (s *Spine) nodeHead(n Node) *nodeHead { return mem.At[nodeHead](s.a, s.nodeRef(n)) }

// memory returns the bytes that a node has.
func (s *Spine) memory(n Node) int {
	if s.descriptor(n).form() == plainBit {
		return s.Size(n)
	}
	return nodeHeadBytes + int(s.nodeHead(n).room)
}

// Run returns a node's elements: a run, or the bytes of one large element. It is good until the node changes, or Run
// returns those of another.
func (s *Spine) Run(n Node) []byte {
	switch d := s.descriptor(n); d.form() {
	case 0:
		h := mem.At[nodeHead](s.a, d.ref())
		return s.a.Bytes(d.ref()+1, int(h.start)+d.size())[h.start:]
	case plainBit:
		return s.a.Bytes(d.ref(), d.size())
	}
	return s.expanded(n)
}

// counted changes the sums of a node.
func (s *Spine) counted(n Node, bytes, count int) {
	s.descriptor(n).sums += uint64(bytes) + uint64(count)<<countShift
	s.segment(n.segment).elements += uint64(count)
	s.root().elements += uint64(count)
}

// Insert puts a new node before a place: a run of so many elements, which is copied, or one large element. It returns
// where the node is.
func (s *Spine) Insert(n Node, run []byte, count int, plain bool, id [2]uint64) Node {
	n = s.Make(n, len(run), count, plain, id)
	copy(s.Run(n), run)
	return n
}

// Make is Insert of a node whose bytes the caller writes, all of them, before anything else is done.
func (s *Spine) Make(n Node, size, count int, plain bool, id [2]uint64) Node {
	invariant.Check(!plain || size > 0 && count == 1, "spine: a plain node of %d elements", count)
	number := 0
	if s.Cuts != nil {
		number = s.number(n)
	}
	n = s.insert(n)
	d := s.descriptor(n)
	d.place, d.sums = 0, 0
	if plain {
		d.place = uint64(s.take(size)) | plainBit
	} else {
		s.place(n, size, 0)
	}
	if s.root().words == wideWords {
		d.id = id
	}
	s.counted(n, size, count)
	s.inserted(n, number)
	return n
}

// place gives a node fresh memory for so many bytes, the run to begin at start.
func (s *Spine) place(n Node, room, start int) {
	room = mem.Cap(nodeHeadBytes+room) - nodeHeadBytes
	r := s.take(nodeHeadBytes + room)
	*mem.At[nodeHead](s.a, r) = nodeHead{start: uint32(start), room: uint32(room)}
	d := s.descriptor(n)
	d.place = d.place&^refMask | uint64(r)
}

// Remove removes a node.
func (s *Spine) Remove(n Node) {
	s.before(n)
	s.removed(s.numberForCuts(n))
	s.give(s.nodeRef(n), s.memory(n))
	s.counted(n, -s.Size(n), -s.Count(n))
	s.remove(n)
}

// Edit replaces the bytes from one place of a node's run to another, and adds to its count. What replaces them must not
// lie in the node.
func (s *Spine) Edit(n Node, from, to int, with []byte, count int) {
	copy(s.Open(n, from, to, len(with), count), with)
}

// Open is Edit whose caller writes what replaces the bytes: all of the size that it gets, before anything else is done.
func (s *Spine) Open(n Node, from, to, by, count int) []byte {
	s.before(n)
	s.expand(n)
	d := s.descriptor(n)
	d.place &^= denseBit
	size, grows := d.size(), by-(to-from)
	h := mem.At[nodeHead](s.a, d.ref())
	start := int(h.start)
	free := int(h.room) - size // on both sides together
	front := from < size-to    // the front part is the shorter one
	switch {
	case grows > free || free-grows >= shrinkSlack && grows < 0:
		s.rebuild(n, from, to, by)
	case start >= grows && (front || start+size+grows > int(h.room)):
		b := s.a.Bytes(d.ref()+1, int(h.room))
		copy(b[start-grows:], b[start:start+from])
		h.start = uint32(start - grows)
	case start+size+grows <= int(h.room):
		b := s.a.Bytes(d.ref()+1, int(h.room))
		copy(b[start+to+grows:start+size+grows], b[start+to:start+size])
	default: // each side has a part of the room
		s.rebuild(n, from, to, by)
	}
	s.counted(n, grows, count)
	return s.Run(n)[from : from+by]
}

// rebuild makes room for an edit in other memory, with some more on the side where the node grows.
func (s *Spine) rebuild(n Node, from, to, by int) {
	run := s.Run(n)
	old, bytes := s.nodeRef(n), s.memory(n)
	size := len(run) - (to - from) + by
	spare := 0
	if size > len(run) {
		spare = min(size>>growthShift, growthMax)
	}
	start := 0
	if from < len(run)-to {
		start = spare
	}
	s.place(n, size+spare, start)
	b := s.a.Bytes(s.nodeRef(n)+1, start+size)[start:]
	copy(b, run[:from])
	copy(b[from+by:], run[to:])
	s.give(old, bytes)
}

// Trim gives up a node's free bytes: it is not expected to grow.
func (s *Spine) Trim(n Node) {
	if s.Plain(n) || s.compressed(n) || mem.Cap(nodeHeadBytes+s.Size(n)) == s.memory(n) {
		return
	}
	run := s.Run(n)
	old, bytes := s.nodeRef(n), s.memory(n)
	s.place(n, len(run), 0)
	copy(s.a.Bytes(s.nodeRef(n)+1, len(run)), run)
	s.give(old, bytes)
}

// Drain frees nodes from the end, at least n of them unless fewer are left, and at last the root. It reports whether
// there is more. Nothing else may be done with the spine after the first call.
func (s *Spine) Drain(n int) (more bool) {
	s.Cuts = nil
	for s.root().nodes > 0 {
		n--
		if n < 0 {
			return true
		}
		s.Remove(s.Last())
	}
	s.a.Free(s.ref, rootBytes)
	return false
}

// Copy makes a spine of its own with the same nodes, and returns where it is.
func (s *Spine) Copy() mem.Ref {
	to := At(s.a, New(s.a, s.root().words == wideWords))
	if s.Nodes() == 0 {
		return to.ref
	}
	for n, ok := s.First(), true; ok; n, ok = s.Next(n) {
		at, bytes := to.insert(to.End()), s.memory(n)
		r := to.take(bytes)
		copy(s.a.Bytes(r, bytes), s.a.Bytes(s.nodeRef(n), bytes))
		d := to.descriptor(at)
		d.place, d.sums = s.descriptor(n).form()|uint64(r), 0
		if s.root().words == wideWords {
			d.id = s.ID(n)
		}
		to.counted(at, s.Size(n), s.Count(n))
	}
	return to.ref
}

// Compact looks at about n elements, from the node of a number on, and moves nodes to fuller memory where that pays
// (mem.Arena.Move). It returns the number of the node to go on with, 0 after the last.
func (s *Spine) Compact(from uint64, n int) (next uint64) {
	if from >= uint64(s.Nodes()) {
		return 0
	}
	for at, ok := s.Nth(int(from)), true; ok; at, ok = s.Next(at) {
		if n <= 0 {
			return from
		}
		n -= s.Count(at)
		from++
		if to, ok := s.a.Move(s.nodeRef(at), s.memory(at)); ok {
			d := s.descriptor(at)
			d.place = d.place&^refMask | uint64(to)
		}
	}
	return 0
}
