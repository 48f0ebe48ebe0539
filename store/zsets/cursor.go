package zsets

import (
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/tree"
)

// Cursor iterates over a set's members in ascending or descending order. It is valid until the set changes.
type Cursor struct {
	// arena is set for a big set, and nil for a small one.
	arena *mem.Arena
	tree  tree.Cursor
	entry mem.Ref

	// run holds the packed members and scores of a small set that have not been visited yet.
	run []byte
	// member and score point into a small set's packed bytes, at the current member and at its score.
	member, score []byte
	room          [packed.IntTextMax]byte

	down bool
}

// Seek positions the cursor so that Next moves to the member at rank, and then onward: downward if down is set.
func (c *Cursor) Seek(s Set, rank int, down bool) {
	c.down = down
	if down {
		rank++
	}
	if s.big() {
		t := s.order()
		c.arena, c.tree = s.Arena, t.Seek(rank)
		return
	}
	run, n := s.run(), s.Len()
	at := packed.Skip(run, 2*min(rank, n), 2*n)
	c.arena, c.run = nil, run[at:]
	if down {
		c.run = run[:at]
	}
}

// SeekBound positions the cursor so that Next moves to the first member after the bound b, and then upward.
func (c *Cursor) SeekBound(s Set, b tree.Bound) {
	c.down, c.arena = false, nil
	if s.big() {
		t := s.order()
		c.arena, c.tree = s.Arena, t.SeekBound(&b)
	} else {
		c.run = s.run()[s.offsetOf(&b):]
	}
}

// Index speeds up repeated seeks by rank in a small set, each of which would otherwise scan the packed members.
type Index struct {
	set Set
	// offsets has the byte offset of each member of a small set. It is nil if building it would not pay.
	offsets []int32
}

// Open prepares the index for the given number of seeks in s.
func (x *Index) Open(s Set, seeks int64) {
	const seeksPerWalk = 4 // Building the index costs about four seeks, since a seek scans from the nearer end.
	x.set, x.offsets = s, nil
	if s.big() || seeks <= seeksPerWalk {
		return
	}
	x.offsets = make([]int32, s.Len())
	for i := 1; i < len(x.offsets); i++ {
		x.offsets[i] = int32(packed.Advance(s.run(), int(x.offsets[i-1]), 2))
	}
}

// Seek positions c as Cursor.Seek does, for ascending iteration.
func (x *Index) Seek(c *Cursor, rank int) {
	if x.offsets == nil {
		c.Seek(x.set, rank, false)
		return
	}
	c.arena = nil
	c.down = false
	c.run = x.set.run()[x.offsets[rank]:]
}

// Next goes to the next member and reports whether there is one.
func (c *Cursor) Next() bool {
	switch {
	case c.arena != nil && c.down:
		c.entry = c.tree.Prev()
		return c.entry != 0
	case c.arena != nil:
		c.entry = c.tree.Next()
		return c.entry != 0
	case len(c.run) == 0:
		return false
	}
	if c.down {
		scoreAt := packed.Retreat(c.run, 1)
		at := packed.Retreat(c.run[:scoreAt], 1)
		c.member = c.run[at:]
		c.score = c.run[scoreAt:]
		c.run = c.run[:at]
		return true
	}
	c.member, c.score = c.run, c.run[packed.Size(c.run):]
	c.run = c.score[packed.Size(c.score):]
	return true
}

// Member returns the current member, valid until Next.
func (c *Cursor) Member() []byte {
	if c.arena != nil {
		return tree.Member(c.arena, c.entry)
	}
	return firstText(c.member, &c.room)
}

// Score returns the current member's score.
func (c *Cursor) Score() float64 {
	if c.arena != nil {
		return tree.Score(c.arena, c.entry)
	}
	return firstScore(c.score)
}

// StoredScore returns the current score as text, as a small set stores it. It is valid until Member or Next is called.
func (c *Cursor) StoredScore() []byte { return firstText(c.score, &c.room) }

// Scan positions c on some members in turn, calling each for every one, and returns the next position; 0 is both the
// start and the end. A small set is visited whole, a big one bucket by bucket. A member that is present throughout the
// scan is visited at least once.
func (s Set) Scan(position uint64, c *Cursor, each func()) (next uint64) {
	if s.big() {
		members := s.members(nil)
		return members.Scan(position, func(r mem.Ref) {
			c.arena, c.entry = s.Arena, r
			each()
		})
	}
	for c.Seek(s, 0, false); c.Next(); {
		each()
	}
	return 0
}
