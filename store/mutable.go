package store

import (
	"strconv"

	"valkey/internal/invariant"
	"valkey/store/mem"
	"valkey/store/packed"
)

const (
	// mutableEmbedMax is how long a value that is being written to piecemeal stays within its entry: up to here moving it
	// is cheaper than a second allocation. Longer ones get one, with room to grow.
	mutableEmbedMax = 64

	// rootBytesMax is up to where a value that has shrunk returns into its entry: a reference and little more.
	rootBytesMax = 16

	doubleMax = 1 << 20 // values below double when they must grow, larger ones grow by an eighth
)

// Mutable makes a string value n bytes long and returns bytes from..to of it, to be written: the others stay, new ones
// are zero. Its encoding becomes Raw. Growing step by step costs, in all, time in proportion to the length.
func (db *DB) Mutable(e Entry, n, from, to int) (Entry, []byte) {
	invariant.Check(0 <= from && from <= to && to <= n, "store: %d..%d of %d bytes are to be written", from, to, n)
	db.before(e)
	used := db.s.allocated()
	e, b := db.mutable(e, Raw, n, from, to, mutableEmbedMax)
	db.accountEntry(used, e)
	return e, b[from:to]
}

// Blank creates a key, which must not exist, for a string of n bytes. The caller has to write them all: what is in them
// is whatever was there.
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

// mutable gives a body a length and an encoding; embed is how long it may stay within the entry.
func (db *DB) mutable(e Entry, enc Encoding, n, from, to, embed int) (Entry, []byte) {
	h := e.header()
	if h.encoding() == Int {
		var text [packed.IntTextMax]byte
		num, _ := e.Int()
		return db.reshape(e, h, enc, strconv.AppendInt(text[:0], num, 10), n, embed)
	}
	if h.has(flagOuter) {
		o := e.outer(h)
		if n <= rootBytesMax && n < o.len { // a kind has put the value elsewhere
			return db.embed(e, h, enc, n)
		}
		if n > o.len { // what is behind the old end is cleared: a value that was longer may be pinned there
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

// embed moves the first n bytes of an outer body into its entry.
func (db *DB) embed(e Entry, h header, enc Encoding, n int) (Entry, []byte) {
	o := e.outer(h)
	e, b := db.reshape(e, h, enc, db.s.arena.Bytes(o.ref, o.len), n, n)
	db.s.freeOuter(o)
	return e, b
}

// reshape brings an int or embedded value into the form that suits a body of n bytes.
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

// roomFor returns how much room a value gets that has to grow to n bytes.
func roomFor(n int) int {
	if n < doubleMax {
		return 2 * n
	}
	return n + n/8
}

// replace moves an outer value to a place of that many bytes.
func (s *Store) replace(o outer, room int) outer {
	fresh := s.newOuter(s.arena.Bytes(o.ref, o.len), room)
	s.freeOuter(o)
	return fresh
}
