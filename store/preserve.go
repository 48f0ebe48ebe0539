package store

import (
	"math/bits"

	"valkey/internal/invariant"
)

// While cuts are running, every write to an entry goes through this file. Code that changes or removes an entry calls
// DB.before; code that adds one to a database calls DB.stamp.
//
// An entry has a cut's mark if the cut's walk has yet to reach it and must skip it: either it was added after the cut
// began, or its old value has already been emitted. Entries that the walk has passed, or will never see, have no mark.

// before emits the entry's value to the cuts that need it. Headers read earlier are stale after it.
func (db *DB) before(e Entry) {
	db.s.wrote()
	if db.s.marks != 0 {
		db.s.preserve(db.table, e)
	}
}

func (s *Store) preserve(t *table, e Entry) {
	invariant.Check(!s.saving, "store: a write from within the save of a cut")
	hash := s.Hash(e.Key())
	for m := s.marks; m != 0; m &= m - 1 {
		c := s.cuts[bits.TrailingZeros8(m)]
		h := e.header()
		if c.state != cutRunning || h.has(c.mark) || !c.has(t, hash) {
			continue
		}
		e.setHeader(h | c.mark)
		c.marks++
		c.hand(c.tables[t.place[c.slot]-1].db, e)
	}
	if o := s.opened[e.ref]; o != nil {
		o.wrote = true
	}
}

// stamp sets the marks of an entry that is about to be added to the database, so that running cuts skip it. Any other
// marks are cleared.
func (db *DB) stamp(e Entry, hash uint64) {
	db.s.wrote()
	if db.s.marks == 0 {
		return
	}
	invariant.Check(!db.s.saving, "store: a write from within the save of a cut")
	h := e.header() &^ marksMask
	for m := db.s.marks; m != 0; m &= m - 1 {
		c := db.s.cuts[bits.TrailingZeros8(m)]
		if c.state == cutRunning && c.has(db.table, hash) {
			h |= c.mark
			c.marks++
		}
	}
	e.setHeader(h)
}

// wrote counts writes, in builds with invariants.
func (s *Store) wrote() {
	if invariant.Enabled {
		s.writes++
	}
}

// Writes returns the number of writes to the data; it counts only in builds with invariants. The engine uses it to
// assert that every write has had its required follow-up.
func (s *Store) Writes() uint64 { return s.writes }

// Version is a fingerprint of the store that changes with a write, an allocation, a pin or a lease. It reflects writes
// only in builds with invariants.
type Version struct {
	writes                 uint64
	allocated, pins, lease int
}

// Version returns the store's current Version.
func (s *Store) Version() Version { return Version{s.writes, s.arena.Used(), len(s.pins), s.leased} }

// unclean returns a cut that was aborted and has left marks, or nil.
func (s *Store) unclean() *Cut {
	for m := s.marks; m != 0; m &= m - 1 {
		if c := s.cuts[bits.TrailingZeros8(m)]; c.state == cutAborted {
			return c
		}
	}
	return nil
}

// wanted reports whether a running cut has yet to walk through a table.
func (s *Store) wanted(t *table) bool {
	for m := s.marks; m != 0; m &= m - 1 {
		if s.cuts[bits.TrailingZeros8(m)].wants(t) {
			return true
		}
	}
	return false
}
