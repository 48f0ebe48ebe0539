package store

import "slices"

// Garbage is what commands have deleted and the store has yet to free: the unlinked entries of big values, and
// flushed tables. Reclaim frees it in the background, and KeepPace whenever that is not fast enough.

// freeAtOnce is how many elements of a value are freed with the command that deletes it, and at a time later.
const freeAtOnce = 64

// Garbage returns how many of the bytes in use wait to be freed.
func (s *Store) Garbage() int { return s.garbage }

// Pending returns how many flushed keys, and big values of others, are not yet freed.
func (s *Store) Pending() int {
	n := len(s.unlinked)
	for _, g := range s.flushed {
		n += g.keys.Len()
	}
	return n
}

// Reclaimed returns how many of those have been freed since the last ResetReclaimed.
func (s *Store) Reclaimed() uint64 { return s.reclaimed }

// ResetReclaimed sets that count to zero.
func (s *Store) ResetReclaimed() { s.reclaimed = 0 }

// KeepPace frees garbage until no more is allocated than when the garbage began, relieves the cuts of what they hold,
// and compacts for the slabs that were made. Called after each write, it keeps memory from growing for any of those,
// however fast the writes come. Like a write, it invalidates entries and may emit to cuts.
func (s *Store) KeepPace() {
	if s.garbage != 0 || s.owesCompaction() || s.holdsForCuts() {
		s.keepPace()
	}
}

// HoldPace keeps KeepPace from freeing or moving anything, for a command that runs while another holds entries.
func (s *Store) HoldPace(held bool) { s.paceHeld = held }

// keepPace is apart so that the usual case, in which there is nothing to do, stays short.
//
//go:noinline
func (s *Store) keepPace() {
	if s.paceHeld {
		return
	}
	for s.allocated() > s.ceiling && s.freeGarbage(freeAtOnce) {
		continue
	}
	if s.holdsForCuts() {
		s.payRelief()
		s.pace()
	}
	if s.owesCompaction() {
		s.payCompaction()
	}
}

// Reclaimable reports whether Reclaim has anything to do.
func (s *Store) Reclaimable() bool {
	return len(s.unlinked) > 0 || s.freeableFlushed() >= 0 || s.unclean() != nil
}

// Reclaim frees about n keys or elements of garbage, or cleans up after a cut that was aborted. It reports whether
// there may be more to do.
func (s *Store) Reclaim(n int) (more bool) {
	if c := s.unclean(); c != nil { // first, as there are few cuts
		c.walk(n)
		return true
	}
	for ; n > 0; n -= freeAtOnce {
		if !s.freeGarbage(min(n, freeAtOnce)) {
			return false
		}
	}
	return true
}

// freeGarbage frees about n elements of one unlinked entry or n keys of one flushed table. It reports whether there was
// any.
func (s *Store) freeGarbage(n int) bool {
	if len(s.unlinked) > 0 {
		s.freeUnlinked(n)
		return true
	}
	i := s.freeableFlushed()
	if i >= 0 {
		s.freeFlushed(i, n)
	}
	return i >= 0
}

// freeableFlushed returns the index of a flushed table that no cut has yet to walk through, or -1. It prefers the last,
// which is cheapest to take out: each flushed slot is a table.
func (s *Store) freeableFlushed() int {
	i := len(s.flushed) - 1
	for i >= 0 && s.wanted(s.flushed[i].table) {
		i--
	}
	return i
}

func (s *Store) freeUnlinked(n int) {
	last := len(s.unlinked) - 1
	e := Entry{s, s.unlinked[last]}
	h := e.header()
	used := s.allocated()
	if !s.kinds.byType[h.typ()].Free(e.Value(), n) {
		s.freeBody(e, h)
		s.freeEntry(e, h)
		s.unlinked = s.unlinked[:last]
		s.reclaimed++
	}
	s.garbage -= used - s.allocated()
}

func (s *Store) freeFlushed(i, n int) (more bool) {
	g := s.flushed[i]
	keys, bytes := g.keys.Len(), g.bytes
	more = s.freeTable(g.table, n, true)
	s.reclaimed += uint64(keys - g.keys.Len())
	if g.kept {
		s.kept -= bytes - g.bytes
	} else {
		s.garbage -= bytes - g.bytes
	}
	if !more {
		s.flushed = slices.Delete(s.flushed, i, i+1)
	}
	return more
}

// drop frees an entry that is in no index any more, and its value. What takes long becomes garbage, which belongs to
// no table.
func (s *Store) drop(t *table, e Entry, h header) {
	if h.typ() != String {
		if len(s.opened) != 0 && s.leave(t, e, h) {
			return
		}
		if s.kinds.byType[h.typ()].Free(e.Value(), freeAtOnce) {
			n := e.allocated(h)
			t.bytes -= n
			s.freeLater(e, n)
			return
		}
	}
	s.freeBody(e, h)
	s.freeEntry(e, h)
}

// freeLater makes garbage of an entry of so many bytes, which is in no table.
func (s *Store) freeLater(e Entry, n int) {
	s.addGarbage(n)
	s.unlinked = append(s.unlinked, e.ref)
}

func (s *Store) addGarbage(n int) {
	if s.garbage == 0 {
		s.ceiling = s.allocated()
	}
	s.garbage += n
}
