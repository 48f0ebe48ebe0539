package store

import "valkey/internal/invariant"

// SetExpire gives an entry a deadline in milliseconds (0 or more), or takes it away with NoExpire.
func (db *DB) SetExpire(e Entry, at int64) Entry {
	if at == NoExpire && e.ExpireAt() == NoExpire {
		return e
	}
	db.before(e)
	used := db.s.allocated()
	e = db.setExpire(e, at)
	db.accountEntry(used, e)
	return e
}

func (db *DB) setExpire(e Entry, at int64) Entry {
	h := e.header()
	was := e.ExpireAt()
	if h.has(flagDeadline) {
		if (was == NoExpire) != (at == NoExpire) {
			db.relink(e, e, db.s.Hash(e.Key()), was, at)
		}
		e.setDeadline(at)
		return e
	}
	// The entry is reallocated to add a deadline field. As in Valkey, the extra bytes can turn embstr into raw.
	key := e.Key()
	if h.encoding() == Embstr {
		h = h.withEncoding(textEncoding(h.shortValue(), len(key), true))
	}
	fresh := db.s.newEntry(h, key, at, true)
	copy(fresh.body(fresh.header()), e.body(e.header()))
	db.relink(e, fresh, db.s.Hash(key), was, at)
	db.s.moved(e, e.header(), fresh)
	return fresh
}

// Persist takes the deadline away.
func (db *DB) Persist(e Entry) Entry { return db.SetExpire(e, NoExpire) }

// Move moves e to the database to, which may be db, under a key that does not exist there. A big value is not copied.
// The deadline is kept, and the LRU/LFU age is reset. hash is the old key's hash.
func (db *DB) Move(e Entry, hash uint64, to *DB, key []byte, newHash uint64) Entry {
	if invariant.Enabled {
		invariant.Check(!to.Find(key, newHash).Exists(), "store: move to %q, which exists", key)
	}
	if e.Type() == Opaque {
		db.unlinkOpaque(e, false)
	}
	at := e.ExpireAt()
	used := db.s.allocated()
	db.before(e)
	db.unlink(e, hash)
	h := e.header()
	db.bytes -= e.allocated(h)
	db.account(used, hash)
	used = db.s.allocated() - e.allocated(h)
	fresh := db.move(e, h, to, key, newHash, at)
	to.account(used, newHash)
	return fresh
}

// move links e, which is in no database, into the database to, reallocating the entry if the key differs.
func (db *DB) move(e Entry, h header, to *DB, key []byte, newHash uint64, at int64) Entry {
	if e.hasKey(key) {
		e.setHeader(h.withAge(db.s.freshAge()))
		to.link(e, newHash, at)
		return e
	}
	fresh := db.s.newEntry(rekeyed(h, len(key), at).withAge(db.s.freshAge()), key, at, false)
	copy(fresh.body(fresh.header()), e.body(h))
	to.link(fresh, newHash, at)
	db.s.moved(e, h, fresh)
	return fresh
}

// Copy makes a copy of an entry, with its deadline, in a database under a key that does not exist there. Its type
// must not be Opaque.
func (db *DB) Copy(e Entry, to *DB, key []byte, newHash uint64) Entry {
	if invariant.Enabled {
		invariant.Check(!to.Find(key, newHash).Exists(), "store: copy to %q, which exists", key)
	}
	used := db.s.allocated()
	at := e.ExpireAt()
	h := e.header()
	fresh := db.s.newEntry(rekeyed(h, len(key), at).withAge(db.s.freshAge()), key, at, false)
	db.s.copyBody(fresh.body(fresh.header()), e, h)
	if h.typ() != String {
		db.s.kinds.byType[h.typ()].Copy(fresh.Value())
	}
	to.link(fresh, newHash, at)
	to.account(used, newHash)
	return fresh
}

// rekeyed returns the header for the same value under a key of another length.
func rekeyed(h header, key int, at int64) header {
	if h.encoding() == Embstr {
		return h.withEncoding(textEncoding(h.shortValue(), key, at != NoExpire))
	}
	return h
}
