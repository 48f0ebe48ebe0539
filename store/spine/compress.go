package spine

import (
	"slices"

	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/rdb"
)

// A node that is far from both ends of a list can be compressed. Its memory is then a nodeHead, whose start field holds
// the length of the LZF data that follows. Run decompresses such a node into a buffer of the Spine. A write expands the
// node, and the List compresses it again afterwards.

const (
	compressMin  = 48 // smallest node, in bytes as a listpack, for which compression is tried
	compressGain = 8  // fewest bytes that compression must save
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

// expand decompresses a node, if it is compressed, so that it can be written to.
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

// expanded decompresses a node into s.room. The result is valid until the next call.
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

// recompressRadius is how many nodes on either side of a change may have been expanded by it.
const recompressRadius = 3

// changing returns the index of n, which is about to change, for a later recompress. Without compression it skips the
// counting and returns 0.
func (l *List) changing(n Node) int {
	if l.Depth == 0 {
		return 0
	}
	return l.number(n)
}

// recompress restores the rule of Depth after a change at node i: the first and last Depth nodes are uncompressed, and
// the others compressed.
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

// form expands or compresses n, the node at index i, as Depth requires.
func (l *List) form(n Node, i int) {
	if i < l.Depth || i >= l.Nodes()-l.Depth {
		l.expand(n)
	} else {
		l.compress(n)
	}
}
