package streams

import (
	"valkey/store"
	"valkey/store/packed"
	"valkey/store/spine"
)

// EntryMax is the maximum total size in bytes of an entry's fields and values. It also caps the size of a node.
const EntryMax = 1 << 30

// Size returns the bytes of fields and values together.
func Size(pairs [][]byte) (n int) {
	for _, p := range pairs {
		n += len(p)
	}
	return n
}

// full reports whether the last node, given by run and h, is too full to take an entry of size bytes.
func full(l *store.Limits, run []byte, h head, size int) bool {
	most := l.StreamBytes
	if most <= 0 || most > EntryMax {
		most = EntryMax
	}
	return len(run)+packed.ListpackExtra+size >= most || l.StreamEntries > 0 && h.live+h.dead >= l.StreamEntries
}

// Add appends an entry; pairs holds alternating fields and values. id must be greater than LastID, and Size(pairs) at
// most EntryMax.
func (s Stream) Add(id ID, pairs [][]byte) {
	defer s.measure(s.a.Used())
	sp, r := s.spine(), s.root()
	var n spine.Node
	var h head
	fresh := sp.Nodes() == 0
	if !fresh {
		n = sp.Last()
		run := sp.Run(n)
		if h = readHead(run); full(s.limits, run, h, Size(pairs)) {
			sp.Trim(n)
			fresh = true
		}
	}
	same := true
	if fresh {
		n = addNode(&sp, id, pairs)
	} else {
		same = sameFields(sp.Run(n), h, pairs)
		setInt(&sp, n, 0, int64(h.live+1))
	}
	ms, seq := id.minus(nodeID(&sp, n))
	addEntry(&sp, n, ms, seq, same, pairs)
	r.length++
	r.added++
	r.last = id
	if r.length == 1 {
		r.first = id
	}
}

// addNode appends a node whose head has the field names in pairs. The head already counts the entry, which the caller
// must add next.
func addNode(sp *spine.Spine, id ID, pairs [][]byte) spine.Node {
	fields := int64(len(pairs) / 2)
	size := packed.SizeOfInt(1) + packed.SizeOfInt(0) + packed.SizeOfInt(fields) + packed.SizeOfInt(0)
	for i := 0; i < len(pairs); i += 2 {
		size += packed.SizeOf(pairs[i])
	}
	n := sp.Make(sp.End(), size, headFixed+len(pairs)/2, false, id.words())
	b := packed.AppendInt(packed.AppendInt(packed.AppendInt(sp.Run(n)[:0], 1), 0), fields)
	for i := 0; i < len(pairs); i += 2 {
		b = packed.Append(b, pairs[i])
	}
	packed.AppendInt(b, 0)
	return n
}

func sameFields(run []byte, h head, pairs [][]byte) bool {
	if h.fields != len(pairs)/2 {
		return false
	}
	c := cursor{run, h.names}
	for i := 0; i < len(pairs); i += 2 {
		if e := c.element(); !e.Equal(pairs[i]) {
			return false
		}
	}
	return true
}

// addEntry adds an entry to the end of a node.
func addEntry(sp *spine.Spine, n spine.Node, ms, seq int64, same bool, pairs [][]byte) {
	flags := int64(0)
	step := 1
	elements := entryFixed + 1 + len(pairs)
	if same {
		flags = flagSame
		step = 2
		elements = entryFixed + len(pairs)/2
	}
	size := packed.SizeOfInt(flags) + packed.SizeOfInt(ms) + packed.SizeOfInt(seq) + packed.SizeOfInt(int64(elements))
	if !same {
		size += packed.SizeOfInt(int64(len(pairs) / 2))
	}
	for i := step - 1; i < len(pairs); i += step {
		size += packed.SizeOf(pairs[i])
	}
	end := sp.Size(n)
	b := packed.AppendInt(sp.Open(n, end, end, size, elements+1)[:0], flags)
	b = packed.AppendInt(packed.AppendInt(b, ms), seq)
	if !same {
		b = packed.AppendInt(b, int64(len(pairs)/2))
	}
	for i := step - 1; i < len(pairs); i += step {
		b = packed.Append(b, pairs[i])
	}
	packed.AppendInt(b, int64(elements))
}

// setInt replaces the element at byte offset at in a node with num, and returns the change in the node's size.
func setInt(sp *spine.Spine, n spine.Node, at int, num int64) int {
	old, size := packed.Size(sp.Run(n)[at:]), packed.SizeOfInt(num)
	packed.AppendInt(sp.Open(n, at, at+old, size, 0)[:0], num)
	return size - old
}

// bury updates a node's head after the given number of its entries were flagged as tombstones.
func bury(sp *spine.Spine, n spine.Node, h head, entries int) {
	second := packed.Size(sp.Run(n))
	setInt(sp, n, second, int64(h.dead+entries))
	setInt(sp, n, 0, int64(h.live-entries))
}

// Delete deletes an entry and reports whether it was there.
func (s Stream) Delete(id ID) bool {
	r := s.Range(id, id, false)
	found := r.Next()
	if found {
		s.DeleteAt(&r, id)
	}
	return found
}

// DeleteAt deletes the entry, with the given id, at which r is positioned. r may have been created before the stream
// was opened for editing.
func (s Stream) DeleteAt(r *Range, id ID) {
	defer s.measure(s.a.Used())
	rt := s.root()
	r.s = s.spine()
	rt.length--
	if r.head.live == 1 {
		r.s.Remove(r.node)
	} else {
		setInt(&r.s, r.node, r.start, r.flags|flagTombstone)
		bury(&r.s, r.node, r.head, 1)
	}
	if id.Compare(rt.deleted) > 0 {
		rt.deleted = id
	}
	if id == rt.first {
		s.findFirst()
	}
}
