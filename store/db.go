package store

import (
	"encoding/binary"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

const (
	// NoExpire is the deadline of a key that has none.
	NoExpire int64 = -1
	// KeepTTL is passed as a deadline to leave the key's current deadline unchanged.
	KeepTTL int64 = -2
)

// DB is one database.
type DB struct {
	s  *Store
	id int
	*table
}

func (s *Store) newDB(id int) *DB { return &DB{s: s, id: id, table: s.newTable()} }

// Store returns the store that the database belongs to.
func (db *DB) Store() *Store { return db.s }

// ID returns the number of the database.
func (db *DB) ID() int { return db.id }

// Len returns how many keys there are. It includes expired keys, but not those in slots hidden by [Store.HideSlots].
func (db *DB) Len() int { return db.keys.Shown() }

// Volatile returns how many of the keys that Len counts have a deadline.
func (db *DB) Volatile() int { return db.volatile.Shown() }

// Prefetch loads the bucket for hash into the processor's cache. Its only effect is to speed up a later Find.
func (db *DB) Prefetch(hash uint64) { db.keys.PrefetchBucket(hash) }

// Find returns the entry of key, expired or not, without updating its LRU/LFU age. It returns the zero Entry if the key
// is missing.
func (db *DB) Find(key []byte, hash uint64) Entry {
	p := db.keys.In(hash).Probe(hash)
	for r := p.Next(); r != 0; r = p.Next() {
		if e := (Entry{db.s, r}); e.hasKey(key) {
			return e
		}
	}
	return Entry{}
}

// SetString gives a key a string value, replacing one of any type, or creating the key. A number in canonical form is
// stored as one. at is a deadline in milliseconds, NoExpire, or KeepTTL.
func (db *DB) SetString(key []byte, hash uint64, text []byte, at int64) Entry {
	if e := db.Find(key, hash); e.Exists() {
		return db.Overwrite(e, hash, text, at)
	}
	return db.Insert(key, hash, text, at)
}

// Insert is SetString for a key that is known not to exist.
func (db *DB) Insert(key []byte, hash uint64, text []byte, at int64) Entry {
	var v value
	v.setString(text, len(key), at >= 0)
	return db.insert(key, hash, &v, at)
}

// Overwrite is SetString for a key that has just been found.
func (db *DB) Overwrite(e Entry, hash uint64, text []byte, at int64) Entry {
	h := e.header()
	var v value
	v.setString(text, e.keyLen(h), at >= 0 || e.ExpireAt() >= 0)
	return db.overwrite(e, h, hash, &v, at)
}

// SetIntAt overwrites an Int-encoded value with n in place, keeping the deadline and age. It returns false, and changes
// nothing, for any other encoding.
func (db *DB) SetIntAt(e Entry, n int64) bool {
	h := e.header()
	if h.encoding() != Int {
		return false
	}
	db.before(e)
	binary.LittleEndian.PutUint64(e.body(h), uint64(n))
	return true
}

// SetText is SetString, but stores the bytes as text even if they spell an integer, as INCRBYFLOAT does.
func (db *DB) SetText(key []byte, hash uint64, text []byte, at int64) Entry {
	var v value
	e := db.Find(key, hash)
	if !e.Exists() {
		v.setText(text, len(key), at >= 0)
		return db.insert(key, hash, &v, at)
	}
	v.setText(text, len(key), at >= 0 || e.ExpireAt() >= 0)
	return db.overwrite(e, e.header(), hash, &v, at)
}

// SetInt is SetString for a number.
func (db *DB) SetInt(key []byte, hash uint64, n int64, at int64) Entry {
	v := value{enc: Int, num: n}
	if e := db.Find(key, hash); e.Exists() {
		return db.overwrite(e, e.header(), hash, &v, at)
	}
	return db.insert(key, hash, &v, at)
}

func (db *DB) insert(key []byte, hash uint64, v *value, at int64) Entry {
	if invariant.Enabled {
		invariant.Check(!db.Find(key, hash).Exists(), "store: insert of %q, which exists", key)
	}
	used := db.s.allocated()
	at = max(at, NoExpire)
	h := v.apply(makeHeader(String, v.enc, db.s.freshAge()))
	e := db.s.newEntry(h, key, at, false)
	db.s.put(e.body(e.header()), v)
	db.link(e, hash, at)
	db.account(used, hash)
	return e
}

// link puts an entry into the indexes.
func (db *DB) link(e Entry, hash uint64, at int64) {
	db.stamp(e, hash)
	db.keys.Insert(hash, e.ref)
	if at != NoExpire {
		db.volatile.Insert(hash, e.ref)
	}
	if db.s.volatileElements(e) {
		db.timed.Insert(hash, e.ref)
	}
}

// overwrite replaces e's value and deadline, and keeps its LRU/LFU age. The entry is rewritten in place if its
// allocation fits the new contents.
func (db *DB) overwrite(e Entry, h header, hash uint64, v *value, at int64) Entry {
	db.s.wrote()
	if h.typ() == Opaque {
		db.unlinkOpaque(e, true)
	}
	if db.s.marks != 0 {
		db.s.preserve(db.table, e)
		h = e.header()
	}
	used := db.s.allocated()
	was := e.ExpireAt()
	if at == KeepTTL {
		at = was
	}
	start := int(h.keyUnits())*8 + e.keyLen(h)
	now, then := v.bodyLen(), h.bodyLen()
	suits := h.typ() == String && (at == NoExpire || h.has(flagDeadline)) &&
		(now == then || mem.Cap(start+now) == mem.Cap(start+then))
	fresh := e
	if suits {
		db.s.rewrite(e, h, v)
		if h.has(flagDeadline) {
			e.setDeadline(at)
		}
	} else {
		fresh = db.s.newEntry(v.apply(h), e.Key(), at, false)
		db.s.put(fresh.body(fresh.header()), v)
	}
	db.relink(e, fresh, hash, was, at)
	if !suits {
		db.s.drop(db.table, e, h)
	}
	db.account(used, hash)
	return fresh
}

// rewrite replaces the value in place, in an entry whose allocation fits v. If the old value has a separate allocation,
// it reuses that too if it fits.
func (s *Store) rewrite(e Entry, h header, v *value) {
	if v.outer() && h.has(flagOuter) {
		if o := e.outer(h); mem.Cap(len(v.text)) == o.cap && !s.pinned(o) && !s.Lent(v.text) {
			copy(s.arena.Bytes(o.ref, o.cap), v.text)
			o.len = len(v.text)
			e.setHeader(v.apply(h))
			putOuter(e.body(h), o)
			return
		}
	}
	var old outer
	if h.has(flagOuter) {
		old = e.outer(h)
	}
	h = v.apply(h)
	e.setHeader(h)
	s.put(e.body(h), v)
	if old.ref != 0 {
		s.freeOuter(old) // The old value is freed last, because v.text may point into it.
	}
}

// relink updates the indexes after an entry has moved from e to fresh, or its deadline has changed from was to at.
func (db *DB) relink(e, fresh Entry, hash uint64, was, at int64) {
	moved := e.ref != fresh.ref
	if moved {
		ok := db.keys.In(hash).Replace(hash, e.ref, fresh.ref)
		invariant.Check(ok, "store: an entry is not in its database")
		if db.timed.Len() > 0 && e.Type() != String {
			if fresh.Type() == e.Type() {
				db.timed.In(hash).Replace(hash, e.ref, fresh.ref)
			} else {
				db.timed.Delete(hash, e.ref)
			}
		}
	}
	switch {
	case was == NoExpire && at == NoExpire:
	case was == NoExpire:
		db.volatile.Insert(hash, fresh.ref)
	case at == NoExpire:
		db.volatile.Delete(hash, e.ref)
	case moved:
		db.volatile.In(hash).Replace(hash, e.ref, fresh.ref)
	}
}

// unlink removes an entry from the indexes. The caller must first have called preserve, so that running snapshots still
// get the entry.
func (t *table) unlink(e Entry, hash uint64) {
	ok := t.keys.Delete(hash, e.ref)
	invariant.Check(ok, "store: an entry is not in its database")
	if e.ExpireAt() != NoExpire {
		t.volatile.Delete(hash, e.ref)
	}
	if t.timed.Len() > 0 && e.Type() != String {
		t.timed.Delete(hash, e.ref)
	}
}

// Delete removes a key and reports whether it was there.
func (db *DB) Delete(key []byte, hash uint64) bool {
	e := db.Find(key, hash)
	if !e.Exists() {
		return false
	}
	db.remove(e, hash)
	return true
}

// Unlink is the same as Delete: with both, a value that is slow to free is freed later, by Reclaim. A string is never
// slow to free: it returns to the arena in one step, and its pages are released to the system incrementally.
func (db *DB) Unlink(key []byte, hash uint64) bool { return db.Delete(key, hash) }

// Remove deletes an entry.
func (db *DB) Remove(e Entry) { db.remove(e, db.s.Hash(e.Key())) }

func (db *DB) remove(e Entry, hash uint64) {
	if e.Type() == Opaque {
		db.unlinkOpaque(e, true)
	}
	used := db.s.allocated()
	db.before(e)
	db.unlink(e, hash)
	db.s.drop(db.table, e, e.header())
	db.account(used, hash)
}
