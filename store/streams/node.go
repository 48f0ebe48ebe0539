package streams

import (
	"valkey/store/packed"
	"valkey/store/spine"
)

// A node is a run of packed (listpack) elements: a head, then the entries. Each entry stores its ID as a difference
// from the node's ID. An entry with the same field names as the head stores only its values. A deleted entry remains as
// a tombstone until the whole node is removed.
//
//	head:   entries │ tombstones │ fields │ name… │ 0
//	entry:  flags │ ms │ seq │ fields │ name, value… │ elements before this one
//	        flags │ ms │ seq │ value… │ elements before this one
const (
	flagTombstone = 1
	flagSame      = 2 // the entry has the head's field names

	// A listpack element whose first byte is below smallInt is an integer with that byte's value. With its one-byte
	// trailer it takes two bytes.
	smallInt = 1 << 7

	entryFixed = 3 // elements before an entry's fields: flags, ms and seq
	headFixed  = 4 // elements in the head, apart from the field names
)

// cursor reads the elements of a run that has already been validated.
type cursor struct {
	run []byte
	at  int
}

func (c *cursor) element() packed.Element {
	e, size := packed.First(c.run[c.at:])
	c.at += size
	return e
}

// int reads a number. No server writes one as text, but a file may still contain that.
func (c *cursor) int() int64 {
	if b := c.run[c.at]; b < smallInt { // Nearly all numbers are this small.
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

// head is the decoded header of a node.
type head struct {
	live, dead int
	fields     int
	// names is the byte offset of the field names.
	names int
	// entries is the byte offset of the first entry.
	entries int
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

	s    spine.Spine
	node spine.Node
	// more is false once the walk has run out of nodes or left the range.
	more     bool
	backward bool
	// tombstones makes Next stop at deleted entries too.
	tombstones bool
	from, to   ID

	base  ID
	head  head
	names cursor
	c     cursor
	// start is the current entry's byte offset; just after open it is the end of the node.
	start int
	// left is the number of the current entry's elements that have not been read.
	left  int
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
	} // Otherwise the ID lies before all nodes, and the walk starts at the first.
	r.open()
	return r
}

// open reads the head of r.node, and prepares to walk its entries.
func (r *Range) open() {
	r.base = nodeID(&r.s, r.node)
	r.c.run = r.s.Run(r.node)
	r.names.run = r.c.run
	r.head = readHead(r.c.run)
	r.c.at, r.left = r.head.entries, 0
	r.start = len(r.c.run)
}

// step moves the cursor to the start of the next stored entry, deleted or not, and reports whether there is one.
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
		case r.flags&flagTombstone != 0 && !r.tombstones:
			// A tombstone must not end the range: after XSETID, entries with lower IDs may follow it.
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
