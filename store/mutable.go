package store

import (
	"strconv"

	"valkey/internal/invariant"
	"valkey/store/mem"
	"valkey/store/packed"
)

const (
	// mutableEmbedMax is the longest string that stays inside its entry when it is modified in place. Up to this size,
	// moving the entry is cheaper than a second allocation. Longer strings get a separate allocation with spare capacity.
	mutableEmbedMax = 64

	// rootBytesMax is the longest body that moves back into its entry when it shrinks. It fits the root of a big value: a
	// reference and little more.
	rootBytesMax = 16

	// doubleMax is the size below which a growing value doubles its capacity. Larger values grow by an eighth.
	doubleMax = 1 << 20
)

// Mutable resizes a string value to n bytes and returns bytes from..to of it for writing. Existing bytes are kept, and
// new ones are zero. The encoding becomes Raw. Repeated growth takes amortized linear time.
func (db *DB) Mutable(e Entry, n, from, to int) (Entry, []byte) {
	invariant.Check(0 <= from && from <= to && to <= n, "store: %d..%d of %d bytes are to be written", from, to, n)
	db.before(e)
	used := db.s.allocated()
	e, b := db.mutable(e, Raw, n, from, to, mutableEmbedMax)
	db.accountEntry(used, e)
	return e, b[from:to]
}

// Blank creates key, which must not exist, with an uninitialized string of n bytes. The caller must write all of them.
func (db *DB) Blank(key []byte, hash uint64, n int) (Entry, []byte) {
	if n <= embedMax {
		return db.Mutable(db.Insert(key, hash, nil, NoExpire), n, 0, n)
	}
	used := db.s.allocated()
	e := db.s.newEntry(makeHeader(String, Raw, db.s.freshAge())|flagOuter, key, NoExpire, false)
	o := outer{len: n, cap: mem.Cap(n)}
	o.ref = db.s.arena.Alloc(o.cap)
	putOuter(e.body(e.header()), o)
	db.link(e, hash, NoExpire)
	db.account(used, hash)
	return e, db.s.arena.Bytes(o.ref, n)
}

// mutable resizes e's body to n bytes and sets its encoding. from..to is the range that the caller will write, and
// embed is the longest body that stays inside the entry.
func (db *DB) mutable(e Entry, enc Encoding, n, from, to, embed int) (Entry, []byte) {
	h := e.header()
	if h.encoding() == Int {
		var text [packed.IntTextMax]byte
		num, _ := e.Int()
		return db.reshape(e, h, enc, strconv.AppendInt(text[:0], num, 10), n, embed)
	}
	if h.has(flagOuter) {
		o := e.outer(h)
		// The data type has moved the elements out of the body, which now only refers to them.
		if n <= rootBytesMax && n < o.len {
			return db.embed(e, h, enc, n)
		}
		// Clearing the new bytes is a write too: a reader that pinned the value when it was longer may still need them.
		if n > o.len {
			from, to = min(from, o.len), n
		}
		switch {
		case n > o.cap:
			o = db.s.replace(o, roomFor(n))
		case db.s.pinned(o) && !db.s.giveWay(o, from, to):
			o = db.s.replace(o, o.cap)
		}
		b := db.s.arena.Bytes(o.ref, n)
		if n > o.len {
			clear(b[o.len:])
		}
		o.len = n
		e.setHeader(h.withEncoding(enc))
		putOuter(e.body(h), o)
		return e, b
	}
	return db.reshape(e, h, enc, e.body(h), n, embed)
}

// embed moves the first n bytes of a value that has a separate allocation into its entry, and frees that allocation.
func (db *DB) embed(e Entry, h header, enc Encoding, n int) (Entry, []byte) {
	o := e.outer(h)
	e, b := db.reshape(e, h, enc, db.s.arena.Bytes(o.ref, o.len), n, n)
	db.s.freeOuter(o)
	return e, b
}

// reshape resizes an int or embedded value, whose bytes are old, to n bytes, reallocating the entry or moving the body
// out of it as needed.
func (db *DB) reshape(e Entry, h header, enc Encoding, old []byte, n, embed int) (Entry, []byte) {
	old = old[:min(n, len(old))]
	start := int(h.keyUnits())*8 + e.keyLen(h)
	raw := h.withEncoding(enc) &^ (flagOuter | 0xffff<<valueShift)
	if n <= embed || n <= embedMax && mem.Cap(start+n) == mem.Cap(start+h.bodyLen()) {
		raw |= header(n) << valueShift
	} else {
		raw |= flagOuter
	}
	fresh := e
	if mem.Cap(start+raw.bodyLen()) != mem.Cap(start+h.bodyLen()) || raw.has(flagOuter) {
		fresh = db.s.newEntry(raw, e.Key(), e.ExpireAt(), h.has(flagDeadline))
	}
	var b []byte
	if raw.has(flagOuter) {
		o := db.s.newOuter(old, n)
		o.len = n
		putOuter(fresh.body(fresh.header()), o)
		b = db.s.arena.Bytes(o.ref, n)
	} else {
		if fresh == e {
			e.setHeader(raw)
		}
		b = fresh.body(fresh.header())
		copy(b, old)
	}
	clear(b[len(old):])
	if fresh.ref != e.ref {
		at := e.ExpireAt()
		db.relink(e, fresh, db.s.Hash(e.Key()), at, at)
		db.s.moved(e, h, fresh)
	}
	return fresh, b
}

// roomFor returns the capacity to allocate for a value that has to grow to n bytes.
func roomFor(n int) int {
	if n < doubleMax {
		return 2 * n
	}
	return n + n/8
}

// replace moves a value that is stored outside its entry to a new allocation, with a capacity of at least room bytes.
func (s *Store) replace(o outer, room int) outer {
	fresh := s.newOuter(s.arena.Bytes(o.ref, o.len), room)
	s.freeOuter(o)
	return fresh
}
