package receipts

import (
	"encoding/binary"
	"errors"
	"math"
)

// Key identifies a session in a [Table]. It is a hash of the session's recovery token, a secret that the Key must not
// reveal.
type Key [16]byte

// Each entry of a message is one of these type bytes, followed by its fields. Numbers are varints, and a text is
// preceded by its length.
const (
	// entryCopy resets the receiver's [Table], which the following entries refill as a copy of the sender's. Its fields
	// are Table.expired, the number of primary terms, and each term's id and start.
	entryCopy = 'C'
	// entryEnd discards all receipts (records of which session requests have run), as the primary makes no more.
	entryEnd = 'E'
	// entryCommitted has the offset up to which the stream is committed.
	entryCommitted = 'O'
	// entrySession has the Key of the session that the following entries concern.
	entrySession = 'K'
	// entryState has the session's encrypted connection state, length-prefixed. It applies to the entryReceipt entries
	// that follow.
	entryState = 'S'
	// entryReceipt records how far a session has run. It holds the fields number, end, taken and output of a [receipt],
	// then how much output the proxy has confirmed, then the length-prefixed replies.
	entryReceipt = 'R'
	// entryForget drops the session's receipts (records of which requests have run), as the proxy that keeps the session
	// no longer needs them.
	entryForget = 'F'
	// entryExpire drops the session's receipts (records of which requests have run), although the proxy that keeps the
	// session may still need them.
	entryExpire = 'X'
)

// commitBytes is the largest size of an entryCommitted. That entry ends a message, so space is reserved for it to avoid
// reallocating a long message.
const commitBytes = 1 + binary.MaxVarintLen64

// Message holds the changes that one batch of commands on a primary makes to every server's [Table] of receipts
// (records of which session requests have run). The zero value is empty.
type Message struct {
	bytes []byte
	// session identifies the session named by the message's last entrySession. It is valid if hasSession is set.
	session    Key
	hasSession bool
}

// Bytes returns the encoded message, for Table.Apply.
func (m *Message) Bytes() []byte { return m.bytes }

// IsLong reports whether the message is too long for Reset to reuse its buffer, so that its bytes stay valid
// afterwards.
func (m *Message) IsLong() bool { return len(m.bytes) > bufferKept }

// Reset empties the message.
func (m *Message) Reset() {
	m.bytes, m.hasSession = m.bytes[:0], false
	if cap(m.bytes) > bufferKept {
		m.bytes = nil
	}
}

// Commit adds an entry that says that every in-sync replica has the stream up to offset.
func (m *Message) Commit(offset int64) { m.add(entryCommitted, uint64(offset)) }

// End adds an entry that makes every server discard its receipts (records of which session requests have run), since
// later writes may have none.
func (m *Message) End() { m.add(entryEnd) }

// Forget adds an entry that drops a session's receipts (records of which requests have run), once its proxy will never
// ask for them.
func (m *Message) Forget(key Key) {
	m.turnTo(key)
	m.add(entryForget)
}

// Condemn adds an entry that makes a session unrecoverable, from any recovery point, on every server whose data
// includes offset.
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

// receipt appends the fixed fields of r, a record of how far a session has run. The caller must then append the
// session's last replies bytes of output, up to position r.output.
func (m *Message) receipt(r receipt, confirmed, replies uint64) {
	m.add(entryReceipt, r.number, uint64(r.end), r.taken, r.output, confirmed, replies)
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
