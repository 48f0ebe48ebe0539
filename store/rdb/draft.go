package rdb

import (
	"encoding/binary"

	"valkey/store"
)

// Aging says what a key's entry tells of its use.
type Aging uint8

// What is written before a key: nothing, the seconds that it was idle, or its counter of uses.
const (
	AgingNone Aging = iota
	AgingIdle
	AgingFreq
)

// Draft is a piece of a file yet to be sealed: a sequence of parts, each a varint and, mostly, bytes. The varint's
// lowest two bits are the part's kind, the others a number.
type Draft struct {
	// Version is the version of the format; 0 is V80.
	Version Version
	// Changing is what large values are pinned with, see store.Pin.
	Changing store.Changing
	// Rewrites has libraries write commands in place of their values, for Value.OpaqueCommands.
	Rewrites bool

	buf  []byte
	pins []*store.Pinned
	held int // bytes in pins

	db       int // that SelectDB has named, if selected
	selected bool
	opaque   int // bytes in buf that libraries have written
	err      error

	copies bool // no value is pinned: the draft is sealed at once
}

// The kinds of parts.
const (
	partRaw  = iota // the number of bytes; they go to the file as they are
	partText        // the number of bytes; they become a string, in whichever form is shortest
	partLen         // a length
	partMore        // one of the following
	partKinds
)

const (
	moreInt = iota // 8 bytes: a string that spells a number
	morePin        // the next pinned value, a string
)

// Len returns about how many bytes the draft will be in the file, pinned values included.
func (d *Draft) Len() int { return len(d.buf) + d.held }

// Copied returns how many of those bytes are in the draft itself.
func (d *Draft) Copied() int { return len(d.buf) }

// Cap returns how many it has room for.
func (d *Draft) Cap() int { return cap(d.buf) }

// Pins returns the values that are not in the draft itself. Whoever seals or drops it has to unpin them.
func (d *Draft) Pins() []*store.Pinned { return d.pins }

// Grow makes room for n more bytes, so that the draft is not copied while it fills.
func (d *Draft) Grow(n int) {
	if cap(d.buf)-len(d.buf) < n {
		d.buf = append(make([]byte, 0, len(d.buf)+n), d.buf...) // slices.Grow would touch every page now
	}
}

// Reset empties the draft and keeps its memory.
func (d *Draft) Reset() {
	clear(d.pins)
	*d = Draft{
		Version: d.Version, Changing: d.Changing, Rewrites: d.Rewrites, buf: d.buf[:0], pins: d.pins[:0], copies: d.copies,
	}
}

// Aux notes a field that tells of the file or the server.
func (d *Draft) Aux(name, value string) {
	d.op(opAux)
	d.text([]byte(name))
	d.text([]byte(value))
}

// Function notes the code of a library of functions.
func (d *Draft) Function(code []byte) {
	d.op(opFunction)
	d.text(code)
}

// SelectDB says which database the keys that follow belong to.
func (d *Draft) SelectDB(db int) {
	d.db, d.selected = db, true
	d.op(opSelectDB)
	d.len(db)
}

// ResizeDB says how many keys follow in the database, and how many of them have deadlines.
func (d *Draft) ResizeDB(keys, volatile int) {
	d.op(opResizeDB)
	d.len(keys)
	d.len(volatile)
}

// Entry notes a key with its value and deadline.
func (d *Draft) Entry(e store.Entry, aging Aging) {
	d.key(e, aging)
	d.value(e)
}

// Open notes a key whose value comes in pieces, by Element: in this draft and in those that are sealed right behind it.
// Close ends it.
func (d *Draft) Open(e store.Entry, aging Aging) store.Form {
	d.key(e, aging)
	f := d.kindForm(e)
	d.begin(f)
	f.Head((*partWriter)(d), e.Value())
	return f
}

// Element notes a piece of a value in the form that Open has returned.
func (d *Draft) Element(f store.Form, e *store.Element) { f.Part((*partWriter)(d), e) }

func (d *Draft) key(e store.Entry, aging Aging) {
	if e.Type() == store.Stream {
		d.extra(e)
	}
	// Up to 17 raw bytes stand before the key: one part for all of them.
	head := len(d.buf)
	d.buf = append(d.buf, 0)
	if at := e.ExpireAt(); at != store.NoExpire {
		d.buf = append(d.buf, opExpireMs)
		d.buf = binary.LittleEndian.AppendUint64(d.buf, uint64(at))
	}
	switch aging {
	case AgingIdle:
		d.buf = append(d.buf, opIdle)
		d.buf = appendLength(d.buf, uint64(e.Idle()))
	case AgingFreq:
		d.buf = append(d.buf, opFreq, byte(e.Freq()))
	case AgingNone:
	}
	d.buf = append(d.buf, byte(d.formOf(e)))
	d.buf[head] = byte(tag(partRaw, uint64(len(d.buf)-head-1)))
	d.text(e.Key())
}

// extra notes what the form of a value has no place for, in front of its key.
func (d *Draft) extra(e store.Entry) {
	if f := d.kindForm(e); f.Extra != nil {
		if extra := f.Extra(e.Value()); extra != nil {
			d.Aux(auxExtra, string(extra))
		}
	}
}

// tag is what a part begins with.
func tag(kind int, n uint64) uint64 { return n<<2 | uint64(kind) }

func (d *Draft) op(code byte) { d.buf = append(d.buf, byte(tag(partRaw, 1)), code) }

func (d *Draft) part(kind int, n uint64) { d.buf = binary.AppendUvarint(d.buf, tag(kind, n)) }

func (d *Draft) len(n int) { d.part(partLen, uint64(n)) }

func (d *Draft) text(p []byte) {
	d.part(partText, uint64(len(p)))
	d.buf = append(d.buf, p...)
}

// pinMin is the length from which a string is pinned: pieces of it may have to be copied under a lock when it is
// written to.
const pinMin = 64 << 10

// pin notes a string value without copying it, if it is one that is worth it.
func (d *Draft) pin(e store.Entry) bool {
	if d.copies || e.Type() != store.String || e.Len() < pinMin {
		return false
	}
	p, ok := e.Pin(d.Changing)
	if ok {
		d.part(partMore, morePin)
		d.pins = append(d.pins, p)
		d.held += len(p.Bytes())
	}
	return ok
}

func (d *Draft) int(n int64) {
	d.part(partMore, moreInt)
	d.buf = binary.LittleEndian.AppendUint64(d.buf, uint64(n))
}
