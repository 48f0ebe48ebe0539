package rdb

import (
	"encoding/binary"

	"valkey/store"
)

// Aging selects which eviction metadata is written with each key.
type Aging uint8

// The eviction data that can be saved with each key: none, its idle time in seconds (LRU), or its access counter (LFU).
const (
	AgingNone Aging = iota
	AgingIdle
	AgingFreq
)

// Draft is a piece of an RDB file in an intermediate form that is cheap to record under the engine lock; a Sealer
// encodes it later. It is a sequence of parts, each a varint that is usually followed by bytes. The varint's lowest two
// bits are the part's kind, and the other bits a number.
type Draft struct {
	// Version is the RDB version to write; 0 means V80.
	Version Version
	// Changing is called before a write to a large string that the draft has pinned instead of copying; see store.Pin.
	Changing store.Changing
	// Rewrites makes module libraries write commands in place of their values, for Value.OpaqueCommands.
	Rewrites bool

	buf  []byte
	pins []*store.Pinned
	// held is the total size in bytes of the pinned values.
	held int

	// db is the database last passed to SelectDB; it is valid if selected is set.
	db       int
	selected bool
	// opaque is how many bytes of buf were written by module libraries.
	opaque int
	err    error

	// copies makes the draft copy even large strings instead of pinning them, for a draft that is encoded at once.
	copies bool
}

// The kinds of parts of a [Draft]. Each comment says what the number in the part's header means.
const (
	partRaw  = iota // a byte count; the bytes go to the file unchanged
	partText        // a byte count; the bytes become a string in its shortest encoding
	partLen         // a length to encode; no bytes follow
	partMore        // a further kind of part: moreInt or morePin
	partKinds
)

const (
	moreInt = iota // an integer in the next 8 bytes, to be written as a string
	morePin        // the next value in pins, to be written as a string
)

// Len returns about how many bytes the draft will be in the file, pinned values included.
func (d *Draft) Len() int { return len(d.buf) + d.held }

// Copied returns the bytes held in the draft's buffer: Len without the pinned values.
func (d *Draft) Copied() int { return len(d.buf) }

// Cap returns the capacity of the draft's buffer in bytes.
func (d *Draft) Cap() int { return cap(d.buf) }

// Pins returns the pinned values that the draft refers to. The caller must unpin them after sealing or dropping it.
func (d *Draft) Pins() []*store.Pinned { return d.pins }

// Grow ensures capacity for n more bytes, so that the draft is not reallocated while it fills.
func (d *Draft) Grow(n int) {
	if cap(d.buf)-len(d.buf) < n {
		d.buf = append(make([]byte, 0, len(d.buf)+n), d.buf...) // slices.Grow would touch every new page at once.
	}
}

// Reset empties the draft and keeps its memory.
func (d *Draft) Reset() {
	clear(d.pins)
	*d = Draft{
		Version: d.Version, Changing: d.Changing, Rewrites: d.Rewrites, buf: d.buf[:0], pins: d.pins[:0], copies: d.copies,
	}
}

// Aux records an auxiliary field: metadata about the file or the server.
func (d *Draft) Aux(name, value string) {
	d.op(opAux)
	d.text([]byte(name))
	d.text([]byte(value))
}

// Function records the source code of a function library.
func (d *Draft) Function(code []byte) {
	d.op(opFunction)
	d.text(code)
}

// SelectDB records which database the following keys belong to.
func (d *Draft) SelectDB(db int) {
	d.db, d.selected = db, true
	d.op(opSelectDB)
	d.len(db)
}

// ResizeDB records how many keys the database has, and how many of them have deadlines.
func (d *Draft) ResizeDB(keys, volatile int) {
	d.op(opResizeDB)
	d.len(keys)
	d.len(volatile)
}

// Entry records a key with its value and deadline.
func (d *Draft) Entry(e store.Entry, aging Aging) {
	d.key(e, aging)
	d.value(e)
}

// Open records a key whose value follows in pieces, and returns the serialization format to pass to Element and Close.
// The pieces may continue in other drafts, which the Sealer must encode directly after d.
func (d *Draft) Open(e store.Entry, aging Aging) store.Form {
	d.key(e, aging)
	f := d.kindForm(e)
	d.begin(f)
	f.Head((*partWriter)(d), e.Value())
	return f
}

// Element records one element of a large value that is saved in pieces. f is the value's serialization format, as
// [Draft.Open] returned it.
func (d *Draft) Element(f store.Form, e *store.Element) { f.Part((*partWriter)(d), e) }

func (d *Draft) key(e store.Entry, aging Aging) {
	if e.Type() == store.Stream {
		d.extra(e)
	}
	// The key's deadline, age and type take up to 17 raw bytes, which form a single partRaw. Its one-byte header is filled
	// in below.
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

// extra records the part of a value that its RDB encoding cannot hold (store.Form.Extra), if any, as an auxiliary field
// before its key.
func (d *Draft) extra(e store.Entry) {
	if f := d.kindForm(e); f.Extra != nil {
		if extra := f.Extra(e.Value()); extra != nil {
			d.Aux(auxExtra, string(extra))
		}
	}
}

// tag returns the header of one item (part) of a draft: its kind in the lowest two bits, and n above them.
func tag(kind int, n uint64) uint64 { return n<<2 | uint64(kind) }

func (d *Draft) op(code byte) { d.buf = append(d.buf, byte(tag(partRaw, 1)), code) }

func (d *Draft) part(kind int, n uint64) { d.buf = binary.AppendUvarint(d.buf, tag(kind, n)) }

func (d *Draft) len(n int) { d.part(partLen, uint64(n)) }

func (d *Draft) text(p []byte) {
	d.part(partText, uint64(len(p)))
	d.buf = append(d.buf, p...)
}

// pinMin is the length from which a string is pinned rather than copied. Pinning has its own cost: if the string is
// written to meanwhile, pieces of it may have to be copied under a lock.
const pinMin = 64 << 10

// pin records a long string by pinning it instead of copying it, and reports whether it did.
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
