package receipts

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
)

// Key is how tables know a session. It must not reveal the session's ticket.
type Key [16]byte

// An entry of a message is one of these bytes, and then its fields. Numbers are varints, and a text follows its length.
const (
	entryCopy      = 'C' // The table begins again, with: expired, then the number of tenures and each one's id and start.
	entryEnd       = 'E' // The primary makes no more receipts.
	entryCommitted = 'O' // The stream is committed up to an offset.
	entrySession   = 'K' // The entries that follow concern the session with a key.
	entryState     = 'S' // The receipts that follow have a state, as a text.
	entryReceipt   = 'R' // These are a receipt's number, end, taken and output, then confirmed, then replies as a text.
	entryForget    = 'F' // The front port needs none of the session's receipts.
	entryExpire    = 'X' // The session's receipts are dropped although the front port may need them.
)

// commitBytes is the most that an entryCommitted takes. It ends a message, and should not make a long one grow.
const commitBytes = 1 + binary.MaxVarintLen64

// Message is what one batch of a primary tells the tables. The zero value is empty.
type Message struct {
	bytes      []byte
	session    Key // The last entrySession has this key, if hasSession is set.
	hasSession bool
}

// Bytes is the message for Table.Apply.
func (m *Message) Bytes() []byte { return m.bytes }

// IsLong reports whether Reset gives the message's buffer up, so that its bytes stay valid.
func (m *Message) IsLong() bool { return len(m.bytes) > bufferKept }

// Reset empties the message.
func (m *Message) Reset() {
	m.bytes, m.hasSession = m.bytes[:0], false
	if cap(m.bytes) > bufferKept {
		m.bytes = nil
	}
}

// Commit says up to which offset every member has the stream.
func (m *Message) Commit(offset int64) { m.add(entryCommitted, uint64(offset)) }

// End empties the tables, as effects without receipts may follow.
func (m *Message) End() { m.add(entryEnd) }

// Forget drops the receipts of a session whose front port will never ask for them.
func (m *Message) Forget(key Key) {
	m.turnTo(key)
	m.add(entryForget)
}

// Condemn keeps a session from continuing, whatever its anchor, in data that includes an offset.
func (m *Message) Condemn(key Key, offset int64) {
	m.turnTo(key)
	m.state(nil)
	m.receipt(receipt{number: math.MaxUint64, end: offset}, 0, 0)
}

func (m *Message) expire(key Key) {
	m.turnTo(key)
	m.add(entryExpire)
}

func (m *Message) turnTo(key Key) {
	if !m.hasSession || key != m.session {
		m.session, m.hasSession = key, true
		m.bytes = append(append(m.bytes, entrySession), key[:]...)
	}
}

func (m *Message) state(state []byte) {
	m.add(entryState, uint64(len(state)))
	m.bytes = append(m.bytes, state...)
}

// receipt begins a receipt. The caller appends so many bytes of replies, which end at its output.
func (m *Message) receipt(r receipt, confirmed, replies uint64) {
	m.add(entryReceipt, r.number, uint64(r.end), r.taken, r.output, confirmed, replies)
	m.bytes = slices.Grow(m.bytes, int(replies)+commitBytes)
}

func (m *Message) add(entry byte, numbers ...uint64) {
	m.bytes = append(m.bytes, entry)
	m.numbers(numbers...)
}

func (m *Message) numbers(numbers ...uint64) {
	for _, n := range numbers {
		m.bytes = binary.AppendUvarint(m.bytes, n)
	}
}

// ErrMessage says that a message cannot be read.
var ErrMessage = errors.New("the primary has sent malformed receipts")

// fields reads the fields of a message. After a failure it returns zeros.
type fields struct {
	rest   []byte
	failed bool
}

func (f *fields) fail() { f.rest, f.failed = nil, true }

func (f *fields) number() uint64 {
	n, width := binary.Uvarint(f.rest)
	if width <= 0 {
		f.fail()
		return 0
	}
	f.rest = f.rest[width:]
	return n
}

func (f *fields) offset() int64 { return int64(f.number() & (1<<62 - 1)) }

func (f *fields) take(n uint64) []byte {
	if n > uint64(len(f.rest)) {
		f.fail()
		return nil
	}
	b := f.rest[:n]
	f.rest = f.rest[n:]
	return b
}

func (f *fields) text() []byte { return f.take(f.number()) }
