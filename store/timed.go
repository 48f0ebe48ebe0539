package store

import "valkey/store/mem"

// Timed is a Kind whose elements can have individual deadlines, as hash fields do. Only values with the encoding
// Hashtable have them. A store has at most one such kind.
type Timed interface {
	Kind
	// Volatile reports whether any element has a deadline, without scanning the elements.
	Volatile(v Value) bool
	// Due reports whether some element's deadline may be earlier than now, in milliseconds.
	Due(v Value, now int64) bool
	// Sweep removes up to n elements whose deadline is earlier than now, and calls gone with the key of each, which is
	// valid only during that call. It reports whether part of the value remains to be checked.
	Sweep(ed *Edit, now int64, n int, gone func(key []byte)) (more bool)
}

// volatileElements reports whether any element of e has a deadline, so that e belongs in the timed index.
func (s *Store) volatileElements(e Entry) bool {
	k := s.kinds.timed
	if k == nil {
		return false
	}
	h := e.header()
	return h.typ() == s.kinds.timedType && h.encoding() == Hashtable && k.Volatile(e.Value())
}

// Timed returns how many keys have elements with deadlines.
func (db *DB) Timed() int { return db.timed.Shown() }

// ScanTimed is Scan over the keys whose elements have deadlines. emit may Sweep its entry, but write nothing else.
func (db *DB) ScanTimed(cursor uint64, emit func(Entry)) (next uint64) {
	return db.timed.Scan(cursor, func(r mem.Ref) { emit(Entry{db.s, r}) })
}

// Sweep removes up to n elements of e whose deadline is earlier than now, and deletes the key if none remain. gone is
// called with the name of each removed element, before the key is deleted. Sweep returns the entry, which is zero if
// the key was deleted, and whether another call may find more.
func (db *DB) Sweep(e Entry, now int64, n int, gone func(key []byte)) (left Entry, more bool) {
	e, more = db.SweepElements(e, now, n, gone)
	if k := db.s.kinds.timed; k != nil && e.Type() == k.Type() && k.Len(e.Value()) == 0 {
		db.Remove(e)
		return Entry{}, false
	}
	return e, more
}

// SweepElements is like Sweep, but leaves it to the caller to delete a value that has become empty.
func (db *DB) SweepElements(e Entry, now int64, n int, gone func(key []byte)) (left Entry, more bool) {
	k := db.s.kinds.timed
	if k == nil || e.Type() != k.Type() || !k.Due(e.Value(), now) {
		return e, false
	}
	ed := db.Edit(e)
	more = k.Sweep(&ed, now, n, gone)
	e = ed.End()
	return e, more && k.Len(e.Value()) > 0
}
