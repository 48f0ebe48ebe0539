package store

import "valkey/internal/invariant"

// editEmbedMax is the longest body that stays inside its entry while it grows. Up to this size, moving the entry is
// cheaper than a second allocation.
const editEmbedMax = 512

// batchMin is the smallest number of changes for which it pays to move a body out of its entry and back; see Batch.
const batchMin = 5

// Edit is an in-place change of a non-string value. Begin preserves the old value for any running snapshots, and End
// updates the memory accounting. Nothing else may write to the store between the two.
type Edit struct {
	db *DB
	e  Entry
	// used is the store's allocated bytes at Begin.
	used int
	// timed says whether any element had a deadline at Begin.
	timed bool
	// batch is set while a Batch of many changes is under way.
	batch bool
}

// Edit begins a change of a non-string value.
func (db *DB) Edit(e Entry) Edit {
	ed := db.At(e)
	ed.Begin()
	return ed
}

// At returns an Edit for e. The edit has not begun: call Begin before changing the value.
func (db *DB) At(e Entry) Edit { return Edit{db: db, e: e} }

// Begin starts the change, first preserving the old value for any running snapshots.
func (ed *Edit) Begin() {
	ed.db.before(ed.e)
	ed.used = ed.db.s.allocated()
	ed.timed = ed.db.s.volatileElements(ed.e)
}

// DB returns the database of the entry.
func (ed *Edit) DB() *DB { return ed.db }

// Became points the Edit at e after another writer has replaced its entry. The zero Entry means that the key is gone.
func (ed *Edit) Became(e Entry) { ed.e = e }

// Make creates key, which must not exist, with an empty value of kind k, and returns an Edit that has already begun. at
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

// Scratch returns a database that clients cannot see. A value whose construction may fail is built there, and moved to
// its key once complete. The caller must leave the database empty.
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

// Batch announces how many changes will follow. From batchMin on, the body is kept outside its entry, which would
// otherwise move with each change, and its capacity doubles when it must grow. End then moves the body once more, so no
// slice of it may outlive the edit.
func (ed *Edit) Batch(changes int) { ed.batch = ed.batch || changes >= batchMin }

// Resize sets the body's length to n and its encoding to enc, and returns the value. Retained bytes are unchanged, and
// new ones are zero. The body may move.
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

// Drop frees a part that was split off the value; enc and body must describe the part as a value of the same type. A
// large part is left to Reclaim. While a snapshot is emitting the value piece by piece, the part is kept intact for it.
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
