package streams

import (
	"valkey/store/packed"
	"valkey/store/spine"
)

// A node is a run of packed elements. First comes its head, then its entries, each with the difference of its ID to
// that of the node; one with the fields that the head names has only values. What is deleted stays as a tombstone until
// its node goes.
//
//	head:   entries │ tombstones │ fields │ name… │ 0
//	entry:  flags │ ms │ seq │ fields │ name, value… │ elements before this one
//	        flags │ ms │ seq │ value… │ elements before this one
const (
	flagTombstone = 1
	flagSame      = 2 // the fields are those of the head

	// smallInt is where the first byte of an element ceases to be a number itself, which then takes two bytes in all.
	smallInt = 1 << 7

	entryFixed = 3 // elements of an entry before its fields
	headFixed  = 4 // elements of the head but its names
)

// cursor reads the elements of a run, which a check has accepted.
type cursor struct {
	run []byte
	at  int
}

func (c *cursor) element() packed.Element {
	e, size := packed.First(c.run[c.at:])
	c.at += size
	return e
}

// int reads a number. Nobody writes one as text, but a file may have it so.
func (c *cursor) int() int64 {
	if b := c.run[c.at]; b < smallInt { // nearly all of them
		c.at += 2
		return int64(b)
	}
	return c.longInt()
}

func (c *cursor) longInt() int64 {
	n, size := packed.FirstInt(c.run[c.at:])
	c.at += size
	return n
}

func (c *cursor) skip(n int) {
	run, at := c.run, c.at
	for ; n > 0; n-- {
		at += packed.Size(run[at:])
	}
	c.at = at
}

// head is what a node begins with.
type head struct {
	live, dead int
	fields     int
	names      int // where they begin
	entries    int // where the entries begin
}

func readHead(run []byte) (h head) {
	c := cursor{run: run}
	h.live = int(c.int())
	h.dead = int(c.int())
	h.fields = int(c.int())
	h.names = c.at
	c.skip(h.fields + 1)
	h.entries = c.at
	return h
}

// Range walks over the entries between two IDs, both included, in either direction:
//
//	for r := s.Range(from, to, false); r.Next(); {
//		for range r.Fields {
//			field, value := r.Pair()
//
// The stream must not change meanwhile.
type Range struct {
	ID     ID
	Fields int

	s          spine.Spine
	node       spine.Node
	more       bool // there is a node, or another one
	backward   bool
	tombstones bool // are emitted as well
	from, to   ID

	base  ID
	head  head
	names cursor
	c     cursor
	start int // of the entry; going back, of the one behind at first
	left  int // elements of it that have not been read
	flags int64
}

// Range returns the entries from one ID to another.
func (s Stream) Range(from, to ID, backward bool) Range {
	r := Range{s: s.spine(), backward: backward, from: from, to: to}
	if r.s.Nodes() == 0 {
		return r
	}
	seek := from
	if backward {
		seek = to
	}
	r.more = true
	if n, ok := r.s.Search(seek.words()); ok {
		r.node = n
	} // else the first node: what is sought lies before it
	r.open()
	return r
}

// open reads the head of the node that the walk has come to.
func (r *Range) open() {
	r.base = nodeID(&r.s, r.node)
	r.c.run = r.s.Run(r.node)
	r.names.run = r.c.run
	r.head = readHead(r.c.run)
	r.c.at, r.left = r.head.entries, 0
	r.start = len(r.c.run)
}

// step goes to the next entry, and reports whether there is one.
func (r *Range) step() bool {
	for r.more {
		if r.backward && r.start > r.head.entries {
			size := packed.LastSize(r.c.run[:r.start])
			r.c.at = r.start - size
			r.start -= size
			for n := r.c.int(); n > 0; n-- {
				r.start -= packed.LastSize(r.c.run[:r.start])
			}
			r.c.at = r.start
			return true
		}
		if !r.backward {
			r.c.skip(r.left)
			if r.start = r.c.at; r.start < len(r.c.run) {
				return true
			}
		}
		if r.backward {
			r.node, r.more = r.s.Prev(r.node)
		} else {
			r.node, r.more = r.s.Next(r.node)
		}
		if r.more {
			r.open()
		}
	}
	return false
}

// Next goes to the next entry, and reports whether there is one.
func (r *Range) Next() bool {
	for r.step() {
		r.flags = r.c.int()
		ms := r.c.int()
		r.ID = r.base.plus(ms, r.c.int())
		if r.flags&flagSame != 0 {
			r.Fields = r.head.fields
			r.left = r.Fields + 1
			r.names.at = r.head.names
		} else {
			r.Fields = int(r.c.int())
			r.left = 2*r.Fields + 1
		}
		below, above := r.ID.Compare(r.from) < 0, r.ID.Compare(r.to) > 0
		switch {
		case r.flags&flagTombstone != 0 && !r.tombstones: // after XSETID, entries with lower IDs may follow it
		case r.backward && below, !r.backward && above:
			r.more = false
			return false
		case !below && !above:
			return true
		}
	}
	return false
}

// Pair returns the next field of the entry with its value.
func (r *Range) Pair() (field, value packed.Element) {
	if r.flags&flagSame != 0 {
		field = r.names.element()
		r.left--
	} else {
		field = r.c.element()
		r.left -= 2
	}
	return field, r.c.element()
}
