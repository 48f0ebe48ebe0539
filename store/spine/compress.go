package spine

import (
	"slices"

	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/rdb"
)

// A node that is far from both ends of a list can be compressed: its memory is then a head, whose start says how many
// bytes of LZF follow. Run gives its bytes as those of any other, in memory of the Spine's own. A write expands it, and
// the list compresses it again.

const (
	compressMin  = 48 // bytes of a listpack for which it is tried
	compressGain = 8  // bytes that it must save
)

func (s *Spine) compressed(n Node) bool { return s.descriptor(n).place&compressedBit != 0 }

func (s *Spine) compress(n Node) {
	size := s.Size(n)
	if s.descriptor(n).place&(compressedBit|denseBit) != 0 || size+packed.ListpackExtra < compressMin {
		return
	}
	run, room := s.Run(n), s.a.Alloc(size)
	z, ok := rdb.CompressLZF(s.a.Bytes(room, size)[:0:size], run, size-compressGain)
	if ok {
		old, bytes := s.nodeRef(n), s.memory(n)
		s.place(n, len(z), len(z))
		copy(s.a.Bytes(s.nodeRef(n)+1, len(z)), z)
		s.descriptor(n).place |= compressedBit
		s.give(old, bytes)
	} else {
		s.descriptor(n).place |= denseBit
	}
	s.a.Free(room, size)
}

// expand makes a node one that can be written to.
func (s *Spine) expand(n Node) {
	if !s.compressed(n) {
		return
	}
	size, from := s.Size(n), s.compressedBytes(n)
	old, bytes := s.nodeRef(n), s.memory(n)
	d := s.descriptor(n)
	d.place &^= compressedBit
	if s.Plain(n) {
		d.place = d.place&^refMask | uint64(s.take(size))
	} else {
		s.place(n, size, 0)
	}
	decompress(s.Run(n), from)
	s.give(old, bytes)
}

func (s *Spine) compressedBytes(n Node) []byte {
	return s.a.Bytes(s.nodeRef(n)+1, int(s.nodeHead(n).start))
}

// expanded returns the bytes of a compressed node, good until the next call.
func (s *Spine) expanded(n Node) []byte {
	size := s.Size(n)
	s.room = slices.Grow(s.room[:0], size)[:size]
	decompress(s.room, s.compressedBytes(n))
	return s.room
}

func decompress(to, from []byte) {
	ok := rdb.DecompressLZF(to, from)
	invariant.Check(ok, "spine: a compressed node is not what it was")
}

// recompressRadius is how far from the place of a change nodes may have been written to.
const recompressRadius = 3

// changing returns the number of a node that is about to change, for recompress.
func (l *List) changing(n Node) int {
	if l.Depth == 0 {
		return 0
	}
	return l.number(n)
}

// recompress gives nodes the form that Depth asks for, after a change round node i: so many at either end are as they
// are, the others are compressed.
func (l *List) recompress(i int) {
	if l.Depth == 0 || l.Nodes() == 0 {
		return
	}
	n, m := l.First(), l.Last()
	for k := range min(l.Depth+1, l.Nodes()) {
		l.form(n, k)
		l.form(m, l.Nodes()-1-k)
		n, _ = l.Next(n)
		m, _ = l.Prev(m)
	}
	for k := max(i-recompressRadius, 0); k <= i+recompressRadius && k < l.Nodes(); k++ {
		l.form(l.Nth(k), k)
	}
}

// form gives a node the form that is due to node number i.
func (l *List) form(n Node, i int) {
	if i < l.Depth || i >= l.Nodes()-l.Depth {
		l.expand(n)
	} else {
		l.compress(n)
	}
}
