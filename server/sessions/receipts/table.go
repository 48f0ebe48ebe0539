package receipts

import (
	"bytes"
	"maps"
	"slices"

	"valkey/frontend/keep"
)

// Table has the receipts of the sessions of a line of primaries. The zero value is inactive: it proves nothing, and
// takes only a message that begins with a copy of another table.
//
// An active table has a receipt for every effect of a covered session that is in the server's data, unless the
// session's front port has an anchor behind it or the receipt has expired. The caller resets the table when the data
// gets an effect in any other way than behind the messages of a primary. Before such a stream advances the offset
// without an effect, the caller calls Lead, or else receipts that have come early would seem to hold.
type Table struct {
	tenures   []tenure // The last is that of the present primary.
	committed int64    // The table is right for data that includes this offset.
	expired   int64    // Every receipt that has expired ends before this offset.
	records   map[Key]*record
	bytes     int
}

// tenure is the part of the stream that one primary has made. It ends where the next one starts.
type tenure struct {
	id    uint64
	start int64
}

// Active reports whether the table follows a primary that makes receipts, or is that primary's.
func (t *Table) Active() bool { return len(t.tenures) > 0 }

// Len is how many sessions have receipts.
func (t *Table) Len() int { return len(t.records) }

// Bytes is about the memory that those take.
func (t *Table) Bytes() int { return t.bytes }

// Has reports whether a session has receipts.
func (t *Table) Has(key Key) bool { return t.records[key] != nil }

// Lead begins the server's own tenure, under a random id, at the end of its data. The receipts of effects that the data
// lacks are dropped. Replicas then need a Copy.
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

// Point returns the point for the anchors of the server's own tenure. It reports false before a part of that tenure
// is committed: until then, a member may lack the table.
func (t *Table) Point(committed int64) (p keep.Point, ok bool) {
	if !t.Active() {
		return p, false
	}
	own := t.tenures[len(t.tenures)-1]
	return keep.Point{Tenure: own.id, Offset: uint64(committed)}, committed > own.start
}

// includes reports whether data that ends at an offset has passed through a point.
func (t *Table) includes(p keep.Point, offset int64) bool {
	for _, each := range slices.Backward(t.tenures) {
		if each.id == p.Tenure {
			return p.Offset <= uint64(offset)
		}
		offset = each.start
	}
	return false
}

// Finding is what a session has done behind its anchor. Its State is nil if it has had no effect.
type Finding struct {
	Ran     uint64 // So many bytes of the input have run, as keep.Outcome counts them.
	Replies []byte // These are their replies. They are valid until the table changes.
	State   []byte
	Offset  int64 // The session has seen the stream up to here. The finding is final once that is committed.
}

// Find answers a recovery on a primary whose data ends at an offset. It reports false if the table has no proof.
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

// Expire adds the old receipts of sessions that have ended to a message.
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

// Copy adds what makes another table equal to this one, which must be active.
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
