package store

import (
	"valkey/store/index"
	"valkey/store/mem"
)

const (
	// Writes trigger compaction while the holes (free space in slabs) exceed both 1/holeParts of the used memory and
	// holesMin bytes.
	holeParts = 24
	holesMin  = 2 << 20
	// bytesPerElement sets the pace: writes compact one element for every bytesPerElement bytes of new slabs. With
	// elements of 32 bytes, a round through all of them then ends before the data has grown by a sixteenth.
	bytesPerElement = 2
	// One command compacts for at most paymentMax bytes of new slabs, which takes about 0.2 ms. The remainder, up to
	// debtMax bytes, carries over to later commands.
	paymentMax = 8 << 10
	debtMax    = 2 << 20

	// compactBuckets is how many index buckets one step of compaction covers; their entries are prefetched together.
	compactBuckets = 8
)

// Moves counts what compaction has moved and what it has left in place.
type Moves struct {
	// Moved and Stayed count allocations.
	Moved, Stayed uint64
	// KeysMoved counts keys of which at least one allocation moved, and KeysStayed the other keys visited.
	KeysMoved, KeysStayed uint64
}

// compaction holds the position of Compact in its pass over all keys, and the counters that keep compaction
// proportional to writes.
type compaction struct {
	db     int
	stage  stage
	cursor uint64
	begun  []begun
	// refs is a scratch buffer for the entries of one step.
	refs []mem.Ref

	keysMoved, keysStayed uint64
	// atReset holds the arena's counts at the last ResetMoves.
	atReset Moves

	// paidFor is the part of the arena's SlabBytesMade for which writes need do no more compaction work.
	paidFor int
	// holesFloor is the free bytes in slabs that a whole compaction pass could not reclaim; they do not trigger compaction
	// again.
	holesFloor int
	// roundMoves is how many allocations the arena had moved when the current pass over all keys began.
	roundMoves uint64
}

// stage says which of a database's three indexes the compaction pass is working on. The entries themselves are moved in
// stageKeys.
type stage uint8

const (
	stageKeys stage = iota
	stageVolatile
	stageTimed
	stages
)

// begun is a partly compacted value, to be resumed at cursor at. It is identified by its key, because the entry may
// move, change or be deleted between steps.
type begun struct {
	db  int
	key []byte
	at  uint64
}

// owesCompaction reports whether writes have created slabs for which payCompaction has not yet done the proportional
// compaction work.
func (s *Store) owesCompaction() bool { return s.compacting.paidFor != s.arena.SlabBytesMade() }

// payCompaction compacts in proportion to the slabs that writes have created, provided that other slabs have many
// holes. Without it, a workload that resizes every entry would keep the slabs of both sizes until it ends.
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

// Compact advances a pass over all keys by about n elements. It moves allocations out of slabs that can be emptied, so
// that their pages can serve other sizes or return to the system. It reports whether the pass has more to do; if none
// is under way, it starts one. Pinned values never move. Running snapshots are unaffected: they track keys by hash, and
// their per-entry flags move with the entries.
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

// endRound prepares the next compaction pass. If this pass moved nothing, the free space left in slabs becomes
// holesFloor, so that it does not trigger another.
func (s *Store) endRound() {
	c := &s.compacting
	s.arena.FreeEmpty()
	moved, _ := s.arena.Moves()
	if moved == c.roundMoves {
		c.holesFloor = s.arena.Holes()
	}
	c.db, c.roundMoves = 0, moved
}

// compactBuckets compacts the next few buckets of db, and returns about how many elements it has visited.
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

// compact moves an entry, and its outer body if it has one, out of slabs that are being emptied. It returns the entry
// at its current address.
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

// compactValue compacts about n elements of e's value, starting at cursor at, and returns an estimate of how many it
// has visited. An unfinished value is queued in compaction.begun.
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
	if enc := h.encoding(); enc == Listpack || enc == Intset { // A small value has already moved with its entry.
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

// ResetMoves resets the counts that Moves returns.
func (s *Store) ResetMoves() {
	c := &s.compacting
	c.atReset.Moved, c.atReset.Stayed = s.arena.Moves()
	c.keysMoved, c.keysStayed = 0, 0
}
