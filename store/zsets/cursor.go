package zsets

import (
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/tree"
)

// Cursor goes from member to member, up or down. It is good until the next change of the set.
type Cursor struct {
	arena *mem.Arena // of a big set, otherwise nil
	tree  tree.Cursor
	entry mem.Ref

	run           []byte // what a small set has left
	member, score []byte // as elements of the run
	room          [packed.IntTextMax]byte

	down bool
}

// Seek puts a cursor before the member of a rank: Next comes to that one first, and then goes up, or down.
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

// SeekBound puts a cursor before the first member behind a bound, from where Next goes up.
func (c *Cursor) SeekBound(s Set, b tree.Bound) {
	c.down, c.arena = false, nil
	if s.big() {
		t := s.order()
		c.arena, c.tree = s.Arena, t.SeekBound(&b)
	} else {
		c.run = s.run()[s.offsetOf(&b):]
	}
}

// Index is for many seeks by rank, each of which would walk through a small set.
type Index struct {
	set     Set
	offsets []int32 // of each member of a small set, if that pays
}

// Open prepares for so many seeks in a set.
func (x *Index) Open(s Set, seeks int64) {
	const seeksPerWalk = 4 // a seek walks from the nearer end
	x.set, x.offsets = s, nil
	if s.big() || seeks <= seeksPerWalk {
		return
	}
	x.offsets = make([]int32, s.Len())
	for i := 1; i < len(x.offsets); i++ {
		x.offsets[i] = int32(packed.Advance(s.run(), int(x.offsets[i-1]), 2))
	}
}

// Seek is Cursor.Seek upwards.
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

// Member returns the member where the cursor stands, good until Next.
func (c *Cursor) Member() []byte {
	if c.arena != nil {
		return tree.Member(c.arena, c.entry)
	}
	return firstText(c.member, &c.room)
}

// Score returns its score.
func (c *Cursor) Score() float64 {
	if c.arena != nil {
		return tree.Score(c.arena, c.entry)
	}
	return firstScore(c.score)
}

// StoredScore returns the score of a small set's member as it is stored, good until Member or Next.
func (c *Cursor) StoredScore() []byte { return firstText(c.score, &c.room) }

// Scan puts c on some members in turn and returns the position for the next, 0 after the last; a scan begins with 0. A
// small set comes whole, a big one by buckets of its hash table: what is a member from the first call to the last comes
// at least once.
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
