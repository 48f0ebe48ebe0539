package store

import (
	"encoding/binary"

	"valkey/internal/integer"
	"valkey/store/mem"
)

// value is a string value about to be stored in an entry. It is passed by pointer: a copy would load its fields in
// other widths than they were stored in, and that stall costs more than all the rest of an overwrite.
type value struct {
	enc  Encoding
	num  int64
	text []byte
}

// setText sets v to text, stored as bytes. The key's length and whether it has a deadline decide the encoding.
func (v *value) setText(text []byte, key int, deadline bool) {
	v.enc = textEncoding(len(text), key, deadline)
	v.text = text
}

// setString is like setText, but stores text as an integer if it spells one in canonical form.
func (v *value) setString(text []byte, key int, deadline bool) {
	if n, ok := integer.Parse(text); ok {
		v.enc, v.num = Int, n
		return
	}
	v.setText(text, key, deadline)
}

// outer reports whether the value needs an allocation of its own.
func (v *value) outer() bool { return v.enc != Int && len(v.text) > embedMax }

func (v *value) bodyLen() int {
	switch {
	case v.enc == Int:
		return 8
	case v.outer():
		return outerBytes
	default:
		return len(v.text)
	}
}

// apply returns h with its type, encoding and value length replaced by those of v.
func (v *value) apply(h header) header {
	h = h.withEncoding(v.enc) &^ (flagOuter | 0xffff<<valueShift | 15)
	switch {
	case v.enc == Int:
		return h
	case v.outer():
		return h | flagOuter
	default:
		return h | header(len(v.text))<<valueShift
	}
}

// put writes the value into a body of bodyLen bytes.
func (s *Store) put(body []byte, v *value) {
	switch {
	case v.enc == Int:
		binary.LittleEndian.PutUint64(body, uint64(v.num))
	case !v.outer():
		copy(body, v.text)
	case s.Lent(v.text):
		putOuter(body, s.adopt(v.text))
	default:
		putOuter(body, s.newOuter(v.text, len(v.text)))
	}
}

// newOuter copies text into a new allocation outside the entry, with a capacity of at least n bytes.
func (s *Store) newOuter(text []byte, n int) outer {
	n = mem.Cap(n)
	r := s.arena.AllocRoom(n, len(text))
	copy(s.arena.Bytes(r, n), text)
	return outer{ref: r, len: len(text), cap: n}
}

// newEntry allocates an entry and fills in everything but the body. h supplies the type, encoding, age and the length
// of a short value. With room, the entry gets a deadline field even if at is NoExpire.
func (s *Store) newEntry(h header, key []byte, at int64, room bool) Entry {
	h &^= flagDeadline | flagLongKey | shortKeyMax<<keyShift
	if room || at != NoExpire {
		h |= flagDeadline
	}
	if len(key) > shortKeyMax {
		h |= flagLongKey
	} else {
		h |= header(len(key)) << keyShift
	}
	start := int(h.keyUnits()) * 8
	e := Entry{s, s.arena.Alloc(start + len(key) + h.bodyLen())}
	e.setHeader(h)
	if h.has(flagDeadline) {
		e.setDeadline(at)
	}
	if h.has(flagLongKey) {
		*mem.At[uint64](s.arena, e.ref+h.keyUnits()-1) = uint64(len(key))
	}
	copy(s.arena.Bytes(e.ref+h.keyUnits(), len(key)), key)
	return e
}

// freeBody frees e's value, if the value has an allocation of its own outside the entry.
func (s *Store) freeBody(e Entry, h header) {
	if h.has(flagOuter) {
		s.freeOuter(e.outer(h))
	}
}

// freeEntry frees the entry itself, but not its outer value.
func (s *Store) freeEntry(e Entry, h header) { s.arena.Free(e.ref, e.size(h)) }

// copyBody fills to, the body of a new entry, with a copy of from's body. A value that is stored outside the entry is
// duplicated.
func (s *Store) copyBody(to []byte, from Entry, h header) {
	if h.has(flagOuter) {
		o := from.outer(h)
		putOuter(to, s.newOuter(s.arena.Bytes(o.ref, o.len), o.len))
	} else {
		copy(to, from.body(h))
	}
}
