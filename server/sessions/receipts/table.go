package receipts

import (
	"bytes"
	"maps"
	"slices"

	"valkey/protocol/keep"
)

// Table holds receipts, the records of how far each session's requests have run, from a succession of primaries. The
// zero value is inactive: it proves nothing, and accepts only a message that begins with a copy of another table.
//
// An active table has a receipt for every write of a crash-protected session that is in the server's data, unless the
// receipt has expired or the session's proxy has a later recovery point. The caller must reset the table when the data
// gets a write that was not preceded by a primary's messages. Before a stream without such messages advances the offset
// at all, the caller must call Lead. Otherwise receipts that arrived ahead of their writes would seem to be valid.
type Table struct {
	// primaryTerms holds each successive primary's part of the replication stream, oldest first. The last is the current
	// primary's.
	primaryTerms []primaryTerm
	// committed is the primary's committed offset. The table is valid only for data that reaches it.
	committed int64
	// expired is a replication offset beyond all writes whose receipts have expired. From there on, a missing receipt
	// proves that a session wrote nothing.
	expired int64
	records map[Key]*record
	bytes   int
}

// primaryTerm is the part of the replication stream that one primary has produced. It ends where the next one starts.
type primaryTerm struct {
	id    uint64
	start int64
}

// Active reports whether the table is in use: it belongs to a primary that makes receipts, or to its replica.
func (t *Table) Active() bool { return len(t.primaryTerms) > 0 }

// Len is how many sessions have receipts.
func (t *Table) Len() int { return len(t.records) }

// Bytes estimates the memory that the table's receipts take.
func (t *Table) Bytes() int { return t.bytes }

// Has reports whether a session has receipts.
func (t *Table) Has(key Key) bool { return t.records[key] != nil }

// Lead records that this server becomes the primary at offset, where its data ends. id is a random identifier for its
// period in that role. Receipts for writes that the data lacks are dropped. Replicas then need a Copy of the table.
func (t *Table) Lead(id uint64, offset int64) {
	if offset < t.committed {
		*t = Table{}
	}
	for key, r := range t.records {
		r.cutAt(offset)
		if len(r.receipts) == 0 {
			t.remove(key)
		}
	}
	kept := slices.DeleteFunc(t.primaryTerms, func(each primaryTerm) bool { return each.start > offset })
	t.primaryTerms = append(kept[max(len(kept)+1-primaryTermsMax, 0):], primaryTerm{id, offset})
}

// Point returns the offset committed, qualified by this server's period as the primary, as a position from which a
// session can resume. It reports false until part of that period's stream is committed, since an in-sync replica may
// lack the table until then.
func (t *Table) Point(committed int64) (p keep.Point, ok bool) {
	if !t.Active() {
		return p, false
	}
	own := t.primaryTerms[len(t.primaryTerms)-1]
	return keep.Point{PrimaryTerm: own.id, Offset: uint64(committed)}, committed > own.start
}

// includes reports whether the server's data, which ends at offset, includes the stream up to point p.
func (t *Table) includes(p keep.Point, offset int64) bool {
	for _, each := range slices.Backward(t.primaryTerms) {
		if each.id == p.PrimaryTerm {
			return p.Offset <= uint64(offset)
		}
		offset = each.start
	}
	return false
}

// Finding is what a session has done since its last recovery point. State is nil if it has written nothing.
type Finding struct {
	// Ran is how many bytes of the session's input have already run, for keep.Outcome.Ran.
	Ran uint64
	// Replies are the replies to those requests. They never change.
	Replies []byte
	State   []byte
	// Earlier has the states of the writes between the recovery point and State, oldest first. Some may be missing.
	Earlier [][]byte
	// Offset is the replication offset up to which the session has seen the data. The Finding is final once that offset is
	// committed.
	Offset int64
}

// Find answers q, in which a front port (proxy) asks which of a session's requests ran before the old primary crashed.
// offset is where this primary's data ends. It reports false if the table cannot prove what the session has done.
func (t *Table) Find(key Key, q *keep.Recovery, offset int64) (found Finding, proven bool) {
	if !t.includes(q.Point, offset) {
		return found, false
	}
	found.Offset = int64(q.Point.Offset)
	r := t.records[key]
	if r == nil {
		return found, found.Offset >= t.expired
	}
	last := r.last()
	if last.number <= q.Receipts {
		return found, true
	}
	replies, isWhole := r.between(q.Output, last.output)
	found = Finding{Ran: q.Waiting + last.taken - q.Taken, Replies: replies, State: last.state, Offset: last.end}
	found.Earlier = r.statesBetween(q.Receipts)
	return found, isWhole && len(last.state) > 0 && last.taken >= q.Taken
}

// Expire adds entries to the message m that expire the old receipts (records of which requests have run) of sessions
// that have ended.
func (t *Table) Expire(m *Message, nowMs int64, isLive func(Key) bool) {
	ageMaxMs := int64(AgeMaxMs)
	if t.bytes >= BytesMax {
		ageMaxMs = AgeMaxFullMs
	}
	for key, r := range t.records {
		if nowMs-r.touchedMs >= ageMaxMs && !isLive(key) {
			m.expire(key)
		}
	}
}

// Copy returns, in parts, a message that makes any table equal to t, which must be active. Long replies are not copied,
// so their size costs no time. The parts never change.
func (t *Table) Copy() (parts [][]byte) {
	m := new(Message)
	m.add(entryCopy, uint64(t.expired), uint64(len(t.primaryTerms)))
	for _, each := range t.primaryTerms {
		m.numbers(each.id, uint64(each.start))
	}
	for _, key := range slices.SortedFunc(maps.Keys(t.records), func(a, b Key) int { return bytes.Compare(a[:], b[:]) }) {
		m.turnTo(key)
		parts = t.records[key].copyInto(m, parts)
	}
	m.Commit(t.committed)
	return append(parts, m.bytes)
}

func (t *Table) remove(key Key) {
	if r := t.records[key]; r != nil {
		t.bytes -= r.bytes()
		delete(t.records, key)
	}
}
