package store

import "valkey/internal/invariant"

// editEmbedMax is how long a body stays within its entry while it grows: up to here moving the entry is cheaper than a
// second allocation.
const editEmbedMax = 512

// batchMin is the number of changes from which it pays to take a body out of its entry for them, and to put it back.
const batchMin = 5

// Edit changes the value of a kind in place: it has told the cuts, and brings the accounting up to date at its End.
// Between the two nothing else may write to the store.
type Edit struct {
	db    *DB
	e     Entry
	used  int  // what was allocated at Begin
	timed bool // elements had deadlines then
	batch bool // see Batch
}

// Edit begins a change of a value that is no string.
func (db *DB) Edit(e Entry) Edit {
	ed := db.At(e)
	ed.Begin()
	return ed
}

// At is Edit that has yet to begin.
func (db *DB) At(e Entry) Edit { return Edit{db: db, e: e} }

// Begin begins the change.
func (ed *Edit) Begin() {
	ed.db.before(ed.e)
	ed.used = ed.db.s.allocated()
	ed.timed = ed.db.s.volatileElements(ed.e)
}

// DB returns the database of the entry.
func (ed *Edit) DB() *DB { return ed.db }

// Became notes that the entry was replaced by another writer than the Edit; none stands for a key that is gone.
func (ed *Edit) Became(e Entry) { ed.e = e }

// Make creates a key, which must not exist, for a value of a kind, whose body is empty, and begins its first change. at
// is a deadline in milliseconds or NoExpire.
func (db *DB) Make(key []byte, hash uint64, k Kind, at int64) Edit {
	if invariant.Enabled {
		invariant.Check(!db.Find(key, hash).Exists(), "store: make of %q, which exists", key)
	}
	used := db.s.allocated()
	at = max(at, NoExpire)
	e := db.s.newEntry(makeHeader(k.Type(), Raw, db.s.freshAge()), key, at, false)
	db.link(e, hash, at)
	return Edit{db: db, e: e, used: used}
}

// Scratch is a database that nobody sees: what may fail while it is built is built there, and moved to its key when it
// is whole. Its builder empties it.
func (s *Store) Scratch() *DB {
	if s.scratch == nil {
		s.scratch = s.newDB(0)
	}
	return s.scratch
}

// Value returns the value as it is now.
func (ed *Edit) Value() Value { return ed.e.Value() }

// Entry returns the entry as it is now.
func (ed *Edit) Entry() Entry { return ed.e }

// Batch announces so many changes. During many, the body lies outside its entry, which would otherwise move with each.
// Its room doubles when it must grow. End then moves it once more: no slice of it outlives the edit.
func (ed *Edit) Batch(changes int) { ed.batch = ed.batch || changes >= batchMin }

// Resize gives the body a length and an encoding, and returns the value: bytes that stay are as they were, new ones are
// zero. The body may have moved.
func (ed *Edit) Resize(enc Encoding, n int) Value {
	embed := editEmbedMax
	if ed.batch {
		embed = rootBytesMax
	} else {
		ed.fit(n)
	}
	ed.e, _ = ed.db.mutable(ed.e, enc, n, n, n, embed)
	return ed.e.Value()
}

// Drop frees a part that was taken out of the value, made a value of the same type: what takes long is left to Reclaim.
// While cuts go through the value in pieces, the part stays as it is for them.
func (ed *Edit) Drop(enc Encoding, body []byte) {
	s := ed.db.s
	h := makeHeader(ed.e.Type(), enc, 0) | header(len(body))<<valueShift
	e := s.newEntry(h, nil, NoExpire, false)
	h = e.header()
	copy(e.body(h), body)
	o := s.opened[ed.e.ref]
	if o == nil {
		s.drop(ed.db.table, e, h)
		return
	}
	n := e.allocated(h)
	ed.db.table.bytes -= n
	s.keep(n)
	o.parts = append(o.parts, e.ref)
}

// End ends the change and returns the entry.
func (ed *Edit) End() Entry {
	if ed.batch {
		ed.endBatch()
	}
	if timed := ed.db.s.volatileElements(ed.e); timed != ed.timed {
		hash := ed.db.s.Hash(ed.e.Key())
		if timed {
			ed.db.timed.Insert(hash, ed.e.ref)
		} else {
			ed.db.timed.Delete(hash, ed.e.ref)
		}
	}
	if s := ed.db.s; len(s.opened) != 0 {
		if o := s.opened[ed.e.ref]; o != nil {
			o.recount()
		}
	}
	ed.db.accountEntry(ed.used, ed.e)
	return ed.e
}
