package store

import (
	"valkey/store/index"
	"valkey/store/mem"
)

const (
	// Writes pay for compaction while slabs have more holes than one part in holeParts of the data, and than holesMin.
	holeParts = 24
	holesMin  = 2 << 20
	// They pay one element for so many bytes of new slabs. With elements of 32 bytes, a round through all of them then
	// ends before the data has grown by a sixteenth.
	bytesPerElement = 2
	// A command pays for paymentMax bytes at most, which takes about 0.2 ms. Later ones pay the rest, up to debtMax.
	paymentMax = 8 << 10
	debtMax    = 2 << 20

	// compactBuckets is how many buckets of keys are fetched together.
	compactBuckets = 8
)

// Moves counts what compaction has looked at.
type Moves struct {
	Moved, Stayed         uint64 // allocations
	KeysMoved, KeysStayed uint64 // keys of which something has moved, and nothing
}

// compaction is how far Compact has come in a round through all keys, and what writes owe it.
type compaction struct {
	db     int
	stage  stage
	cursor uint64
	begun  []begun
	refs   []mem.Ref // kept for reuse

	keysMoved, keysStayed uint64
	atReset               Moves // the arena's counts then

	paidFor    int    // how much of the arena's SlabBytesMade
	holesFloor int    // holes that a whole round could not close; they are not paid for again
	roundMoves uint64 // the arena's moves as the round began
}

// stage is the index of a database that a round goes through. Entries move with the first.
type stage uint8

const (
	stageKeys stage = iota
	stageVolatile
	stageTimed
	stages
)

// begun is a value of which a part was looked at. It goes by its key: meanwhile it may move, change or go.
type begun struct {
	db  int
	key []byte
	at  uint64
}

// owesCompaction reports whether writes have made slabs that they have not paid for.
func (s *Store) owesCompaction() bool { return s.compacting.paidFor != s.arena.SlabBytesMade() }

// payCompaction compacts in proportion to the slabs that writes have made, while other slabs have many holes. A pass
// that moves every entry to another size would otherwise hold both sizes until it ends.
func (s *Store) payCompaction() {
	c := &s.compacting
	made := s.arena.SlabBytesMade()
	holes := s.arena.Holes()
	c.holesFloor = min(c.holesFloor, holes)
	if holes-c.holesFloor < max(s.arena.Used()/holeParts, holesMin) {
		c.paidFor = made
		return
	}
	debt := min(made-c.paidFor, debtMax)
	payment := min(debt, paymentMax)
	c.paidFor = made - debt + payment
	s.Compact(payment / bytesPerElement)
}

// Compact goes on through all keys, about n elements further, and moves what lies in slabs that can be emptied, so that
// their pages serve other sizes or go back to the system. It reports whether the round goes on; the first call begins
// one. A pinned value never moves. A cut does not notice: it knows keys by their hashes, and its marks move along.
func (s *Store) Compact(n int) (more bool) {
	c := &s.compacting
	for ; n > 0; n-- {
		if last := len(c.begun) - 1; last >= 0 {
			b := c.begun[last]
			c.begun = c.begun[:last]
			if e := s.DB(b.db).Find(b.key, s.Hash(b.key)); e.Exists() {
				n -= s.compactValue(b.db, e, b.at, n)
			}
			continue
		}
		if c.db == len(s.dbs) {
			s.endRound()
			return false
		}
		if db := s.dbs[c.db]; db != nil {
			n -= db.compactBuckets(n)
		}
		if c.cursor != 0 {
			continue
		}
		c.stage++
		if c.stage == stages {
			c.db, c.stage = c.db+1, stageKeys
		}
	}
	return true
}

// endRound notes the holes as a floor if the round has moved nothing.
func (s *Store) endRound() {
	c := &s.compacting
	s.arena.FreeEmpty()
	moved, _ := s.arena.Moves()
	if moved == c.roundMoves {
		c.holesFloor = s.arena.Holes()
	}
	c.db, c.roundMoves = 0, moved
}

// compactBuckets takes the round's next step in a database, and returns about how many elements it has looked at.
func (db *DB) compactBuckets(budget int) (n int) {
	s, c := db.s, &db.s.compacting
	if c.stage != stageKeys {
		ix := [...]*index.Partitioned{stageVolatile: &db.volatile, stageTimed: &db.timed}[c.stage]
		c.cursor = ix.Compact(c.cursor, compactBuckets)
		return compactBuckets
	}
	db.keys.Compact(c.cursor, compactBuckets)
	c.refs, c.cursor = db.keys.Gather(c.cursor, compactBuckets, c.refs[:0])
	s.arena.PrefetchMoves(c.refs)
	for _, r := range c.refs {
		before, _ := s.arena.Moves()
		n += 1 + s.compactValue(c.db, db.compact(Entry{s, r}), 0, budget-n)
		if after, _ := s.arena.Moves(); after != before {
			c.keysMoved++
		} else {
			c.keysStayed++
		}
	}
	return n
}

// compact moves an entry, and a body that is outside it.
func (db *DB) compact(e Entry) Entry {
	s, h := db.s, e.header()
	if to, moved := s.arena.Move(e.ref, e.size(h)); moved {
		old := e.ref
		e.ref = to
		s.reopen(old, to)
		hash := s.Hash(e.Key())
		db.keys.In(hash).Replace(hash, old, to)
		if e.ExpireAt() != NoExpire {
			db.volatile.In(hash).Replace(hash, old, to)
		}
		if h.typ() != String {
			db.timed.In(hash).Replace(hash, old, to)
		}
	}
	if h.has(flagOuter) && !s.pinned(e.outer(h)) {
		o := e.outer(h)
		if to, moved := s.arena.Move(o.ref, o.cap); moved {
			o.ref = to
			putOuter(e.body(h), o)
		}
	}
	return e
}

// compactValue moves about n elements of a value from a place on, and returns how many that may have been.
func (s *Store) compactValue(db int, e Entry, at uint64, n int) int {
	h := e.header()
	if h.typ() == String {
		return 0
	}
	k, v := s.kinds.byType[h.typ()], e.Value()
	n = max(n, 1)
	if next := k.Compact(v, at, n); next != 0 {
		s.compacting.begun = append(s.compacting.begun, begun{db, append([]byte(nil), e.Key()...), next})
		return n
	}
	if enc := h.encoding(); enc == Listpack || enc == Intset { // has moved with its entry
		return 0
	}
	return min(n, k.Len(v))
}

// Moves returns the counts of compaction since the last ResetMoves.
func (s *Store) Moves() Moves {
	c := &s.compacting
	moved, stayed := s.arena.Moves()
	return Moves{moved - c.atReset.Moved, stayed - c.atReset.Stayed, c.keysMoved, c.keysStayed}
}

// ResetMoves sets them to zero.
func (s *Store) ResetMoves() {
	c := &s.compacting
	c.atReset.Moved, c.atReset.Stayed = s.arena.Moves()
	c.keysMoved, c.keysStayed = 0, 0
}
