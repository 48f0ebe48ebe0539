package repl

import (
	"bytes"
	"slices"

	"valkey/internal/invariant"
	"valkey/protocol/syncset"
)

// After a failover, a server may have stream bytes that the new primary lacks, such as the PINGs of a stalled primary.
// If those changed no data, the server need not take a full sync. It rewinds: it drops them from its history, and
// resumes where the two histories part. The replica describes its RewindRange, and the primary picks the Junction.

// fork is the state of the stream at the end of the second replication id.
type fork struct {
	db     int
	record record
	// isElected is true if the current id comes from a promotion by the sentinels.
	isElected bool
}

// lineage is equal for two records of one history if only further in-sync sets of the same claim lie between them.
// Those are the only records that a rewind may drop, so it never changes the ancestry.
func (r *record) lineage() uint64 { return Fingerprint(r.set.Number.Claim().String() + r.ancestryText) }

// IsInert reports whether a command of the stream leaves the data exactly as it is. It covers more than ChangesNothing,
// on which servers of all releases must agree.
func IsInert(name []byte) bool {
	is := func(word string) bool { return len(name) == len(word) && bytes.EqualFold(name, []byte(word)) }
	return ChangesNothing(name) || is("SPUBLISH") || is("SELECT") || is("MULTI") || is("EXEC")
}

// SetChanged records that the last command that was not inert (see IsInert) ends at offset.
func (h *History) SetChanged(offset int64) { h.changed = offset }

// Elect records that the sentinels have ordered the last promotion. Outside strict mode only that lets replicas rewind,
// so that a topology which is changed by hand synchronizes as Valkey's does.
func (h *History) Elect() { h.fork.isElected = true }

// Elected reports whether Elect was called for the current replication id.
func (h *History) Elected() bool { return h.fork.isElected }

// RewindRange returns how far the history can be rewound. ok is false if the data may not match the stream.
func (h *History) RewindRange() (r RewindRange, ok bool) {
	r = RewindRange{
		From: min(h.changed, h.offset-h.StrictIdle()), // Only the latter survives a restart.
		Set:  h.record.set.Number, Lineage: h.record.lineage(), Spans: []Span{{h.id, h.offset}},
	}
	if h.id2 != NoID && h.fork.record.lineage() == r.Lineage {
		r.Spans = append(r.Spans, Span{h.id2, h.second - 1})
	}
	return r, h.Active() && !h.Voided() && h.missed.Commands == 0
}

// Junction returns where a replica with the range r can resume, if anywhere. accepted is the in-sync set that this
// server waits to lead, or zero.
//
// In strict mode this server needs a later set than the replica has. That proves that the sentinels have chosen this
// history, whose stream takes the replica's position forward again.
func (h *History) Junction(r RewindRange, accepted syncset.Number) (j Junction, ok bool) {
	last := h.record.set
	isAsynchronous := len(last.Members) == 0 && last.Number == r.Set && h.record.lineage() == r.Lineage
	if !last.Number.Above(r.Set) && !accepted.Above(r.Set) && !(isAsynchronous && h.fork.isElected) {
		return j, false
	}
	for i, theirs := range r.Spans {
		switch verdict := h.Can(theirs.ID, theirs.End+1); {
		case verdict == Continue && i > 0:
			return Junction{Span: theirs, DB: AnyDB}, theirs.End >= r.From
		case verdict == BeyondSecond:
			j = Junction{Span: Span{h.id2, h.second - 1}, DB: h.fork.db, Set: h.fork.record.set}
			return j, j.End >= r.From && h.reaches(j.End) && h.fork.record.lineage() == r.Lineage
		}
	}
	return j, false
}

// Rewind drops the history after j. It reports false, and changes nothing, if j is outside the RewindRange. No reader
// may be left.
func (h *History) Rewind(j Junction) bool {
	invariant.Check(len(h.readers) == 0, "repl: the stream is rewound under %d readers", len(h.readers))
	r, ok := h.RewindRange()
	reaches := func(s Span) bool { return s.ID == j.ID && s.End >= j.End }
	if !ok || j.End < r.From || !slices.ContainsFunc(r.Spans, reaches) {
		return false
	}
	if j.Span == (Span{h.id2, h.second - 1}) {
		j.DB, j.Set = h.fork.db, h.fork.record.set
	}
	if j.ID != h.id || j.End < h.second-1 {
		h.id2, h.second = NoID, -1
	}
	h.breaks++
	h.id, h.db = j.ID, j.DB
	h.changed = r.From
	h.source.Idle = max(j.End-h.Written(), 0)
	h.keepRecord(j.Set, h.record.ancestry)
	h.truncate(j.End)
	return true
}

// truncate makes the stream and the backlog end at offset.
func (h *History) truncate(offset int64) {
	isHeld := h.holds(offset)
	h.offset, h.kept = offset, KeepNothing
	if !isHeld {
		h.endRetention()
		h.tail = nil
		h.Activate()
		return
	}
	var before *block
	b := h.head
	for h.memory = b.memory(); b.end() < offset; h.memory += b.memory() {
		before, b = b, b.next.Load()
	}
	// The last block is replaced by a copy, since a reader that has ended may still be sending from it.
	last := &block{start: b.start, data: make([]byte, len(b.data))}
	last.fill(b.data[:offset-b.start])
	if before == nil {
		h.head = last
	} else {
		before.next.Store(last)
	}
	h.setTail(last)
	h.bytes = offset - h.head.start
}
