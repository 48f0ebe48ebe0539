package store

import "valkey/store/mem"

// flushedTable is what is left of a flushed database or slot.
type flushedTable struct {
	*table
	kept      bool   // a cut wanted it when it was flushed: its bytes do not count as used
	evacuated uint64 // the cursor of evacuate
}

// Flush empties the database and returns how many keys it had. With lazy, their memory comes back through Reclaim. So
// it does, too, when a cut has yet to walk through the database: then it is no longer counted as used, lest keys be
// evicted, or commands refused, for what only the cut holds.
func (db *DB) Flush(lazy bool) int {
	s := db.s
	t := db.table
	n := db.keys.Len()
	if t.bytes == 0 { // an empty one may have been given room
		return 0
	}
	db.table = s.newTable()
	db.hide(t.hidden)
	s.detach(t, lazy)
	return n
}

// detach frees a table that no database has any more, or leaves it as garbage.
func (s *Store) detach(t *table, lazy bool) {
	s.wrote()
	t.detached, t.slots = true, slotBytes{}
	kept := s.wanted(t)
	switch {
	case kept:
		s.keep(t.bytes)
		if s.HasOpaque() {
			s.retireOpaque(t)
		}
	case !lazy:
		for s.freeTable(t, t.keys.Len()+freeAtOnce, false) {
			continue
		}
		return
	default:
		s.addGarbage(t.bytes)
	}
	s.flushed = append(s.flushed, flushedTable{table: t, kept: kept})
}

// freeTable frees about n entries of a table and reports whether there are more.
func (s *Store) freeTable(t *table, n int, lazy bool) (more bool) {
	used := s.allocated()
	defer func() { t.bytes += s.allocated() - used }()
	if t.volatile.Drain(n, func(mem.Ref) {}) || t.timed.Drain(n, func(mem.Ref) {}) {
		return true
	}
	return t.keys.Drain(n, func(r mem.Ref) { s.dropFlushed(t, Entry{s, r}, lazy) })
}

// dropFlushed frees an entry that has been taken out of a flushed table.
func (s *Store) dropFlushed(t *table, e Entry, lazy bool) {
	if lazy && e.Type() == Opaque {
		s.env.opaque.freeFlushed(e.Value().Body)
	}
	s.drop(t, e, e.header())
}
