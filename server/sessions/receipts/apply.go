package receipts

import (
	"bytes"

	"valkey/protocol/keep"
)

// Apply applies a primary's next message to the table. nowMs is a time of the monotonic clock. A malformed message
// resets the table.
func (t *Table) Apply(message []byte, nowMs int64) error {
	return t.apply(applier{Fields: keep.Fields{Rest: message}, nowMs: nowMs})
}

// ApplyOwn is like Apply for the primary's own message, but keeps long replies without copying them. The caller must
// Reset m afterwards.
func (t *Table) ApplyOwn(m *Message, nowMs int64) {
	// The server's own message is well-formed.
	_ = t.apply(applier{Fields: keep.Fields{Rest: m.bytes}, nowMs: nowMs, isLasting: m.IsLong()})
}

// Adopt is like Apply, but keeps long replies without copying them, so message must never change afterwards.
func (t *Table) Adopt(message []byte, nowMs int64) error {
	return t.apply(applier{Fields: keep.Fields{Rest: message}, nowMs: nowMs, isLasting: true})
}

func (t *Table) apply(a applier) error {
	a.table = t
	for len(a.Rest) > 0 {
		a.entry()
	}
	if a.Failed || !t.Active() {
		*t = Table{}
	}
	if a.Failed {
		return ErrMessage
	}
	return nil
}

// applier applies one [Message] to a [Table] of receipts, the records of which session requests have run.
type applier struct {
	keep.Fields
	table *Table
	nowMs int64
	// isLasting is true if the message's bytes never change, so that they can be stored without copying.
	isLasting bool

	key Key
	// record holds the receipts of the session identified by key. It is nil until that session has a [receipt].
	record *record
	// state is the session's connection state, to be stored with its next [receipt]. It is valid if hasState is set.
	state []byte

	hasKey, hasState bool
}

func (a *applier) entry() {
	switch t := a.table; a.Take(1)[0] {
	case entryCopy:
		a.beginCopy()
	case entryEnd:
		*t, a.record = Table{}, nil
	case entryCommitted:
		t.committed = max(t.committed, a.Offset())
	case entrySession:
		copy(a.key[:], a.Take(uint64(len(a.key))))
		a.record, a.hasKey = t.records[a.key], true
		a.hasState = false
	case entryState:
		a.state, a.hasState = bytes.Clone(a.Text()), true
	case entryReceipt:
		a.receipt()
	case entryExpire:
		if a.record != nil {
			t.expired = max(t.expired, a.record.last().end+1)
		}
		fallthrough
	case entryForget:
		t.remove(a.key)
		a.record = nil
	default:
		a.Fail()
	}
}

func (a *applier) beginCopy() {
	t := a.table
	*t, a.record = Table{expired: a.Offset()}, nil
	for n := a.Number(); n > 0 && !a.Failed; n-- {
		t.primaryTerms = append(t.primaryTerms, primaryTerm{id: a.Number(), start: a.Offset()})
	}
}

func (a *applier) receipt() {
	next := receipt{number: a.Number(), end: a.Offset(), taken: a.Number(), output: a.Number()}
	confirmed, replies := a.Number(), a.Text()
	if !a.hasKey || uint64(len(replies)) > next.output {
		a.Fail()
		return
	}
	t, r := a.table, a.record
	if r != nil {
		t.bytes -= r.bytes()
	} else {
		r = new(record)
		if t.records == nil {
			t.records = map[Key]*record{}
		}
		t.records[a.key], a.record = r, r
	}
	if a.hasState {
		r.state, a.hasState = a.state, false
	}
	r.touchedMs = a.nowMs
	r.addReplies(next.output, replies, confirmed, a.isLasting)
	r.add(next, t.committed)
	t.bytes += r.bytes()
}
