package receipts

import (
	"bytes"
	"maps"
	"slices"

	"valkey/frontend/keep"
)

// Table holds the sessions' receipts from a succession of primaries. The zero value is inactive: it proves nothing, and
// accepts only a message that begins with a copy of another table.
//
// An active table has a receipt for every write of a covered session that is in the server's data, unless the session's
// front port has a later anchor or the receipt has expired. The caller must reset the table when the data gets a write
// that was not preceded by a primary's messages. Before a stream without such messages advances the offset at all, the
// caller must call Lead. Otherwise receipts that arrived ahead of their writes would seem to be valid.
type Table struct {
	// tenures are ordered oldest first. The last is the current primary's.
	tenures []tenure
	// committed is the primary's committed offset. The table is valid only for data that reaches it.
	committed int64
	// expired is an offset above the end of every receipt that has expired.
	expired int64
	records map[Key]*record
	bytes   int
}

// tenure is the part of the stream that one primary has made. It ends where the next one starts.
type tenure struct {
	id    uint64
	start int64
}

// Active reports whether the table is in use: it belongs to a primary that makes receipts, or to its replica.
func (t *Table) Active() bool { return len(t.tenures) > 0 }

// Len is how many sessions have receipts.
func (t *Table) Len() int { return len(t.records) }

// Bytes estimates the memory that the table's receipts take.
func (t *Table) Bytes() int { return t.bytes }

// Has reports whether a session has receipts.
func (t *Table) Has(key Key) bool { return t.records[key] != nil }

// Lead begins this server's tenure, with the random id, at offset, where its data ends. Receipts for writes that the
// data lacks are dropped. Replicas then need a Copy.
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
	kept := slices.DeleteFunc(t.tenures, func(each tenure) bool { return each.start > offset })
	t.tenures = append(kept[max(len(kept)+1-tenuresMax, 0):], tenure{id, offset})
}

// Point returns the point at offset committed in this server's tenure, for use in anchors. It reports false until a
// part of that tenure is committed, since an in-sync replica may lack the table until then.
func (t *Table) Point(committed int64) (p keep.Point, ok bool) {
	if !t.Active() {
		return p, false
	}
	own := t.tenures[len(t.tenures)-1]
	return keep.Point{Tenure: own.id, Offset: uint64(committed)}, committed > own.start
}

// includes reports whether the server's data, which ends at offset, includes the stream up to point p.
func (t *Table) includes(p keep.Point, offset int64) bool {
	for _, each := range slices.Backward(t.tenures) {
		if each.id == p.Tenure {
			return p.Offset <= uint64(offset)
		}
		offset = each.start
	}
	return false
}

// Finding is what a session has done since its anchor. State is nil if it has written nothing.
type Finding struct {
	// Ran is how many bytes of the input have run, as keep.Outcome counts them.
	Ran uint64
	// Replies are the replies to those requests. They are valid until the table changes.
	Replies []byte
	State   []byte
	// Offset is how far the session has seen the stream. The finding is final once that is committed.
	Offset int64
}

// Find answers a front port's recovery q, on a primary whose data ends at offset. It reports false if the table cannot
// prove what the session has done.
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
	return found, isWhole && len(last.state) > 0 && last.taken >= q.Taken
}

// Expire adds entries to m that expire the old receipts of sessions that have ended.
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

// Copy adds the entries to m that make another table equal to t, which must be active.
func (t *Table) Copy(m *Message) {
	m.add(entryCopy, uint64(t.expired), uint64(len(t.tenures)))
	m.hasSession = false
	for _, each := range t.tenures {
		m.numbers(each.id, uint64(each.start))
	}
	for _, key := range slices.SortedFunc(maps.Keys(t.records), func(a, b Key) int { return bytes.Compare(a[:], b[:]) }) {
		m.turnTo(key)
		t.records[key].copyInto(m)
	}
	m.Commit(t.committed)
}

func (t *Table) remove(key Key) {
	if r := t.records[key]; r != nil {
		t.bytes -= r.bytes()
		delete(t.records, key)
	}
}
