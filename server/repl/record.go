package repl

import (
	"valkey/frontend/resp"
	"valkey/protocol/syncset"
)

// Holder is the server's identity in strict mode: the run id of the process and the data id. Both change when data is
// lost.
type Holder struct{ Run, Data string }

// record is the last in-sync set that was written into the stream, in strict mode.
type record struct {
	set syncset.Set
	// text is the encoding of set, or empty if there is none.
	text string

	ancestry syncset.Ancestry
	// ancestryText is the encoding of ancestry. It is empty whenever the field text is empty.
	ancestryText string

	// void is set when the data does not match the stream. In-sync set records are then ignored until the next full sync.
	void bool
	// noted is the position of the last write according to a damaged file; see Noted.
	noted syncset.Position
}

// Record returns the last in-sync set in the data's history, or zero if the data was never under strict mode.
func (h *History) Record() syncset.Set { return h.record.set }

// RecordText returns Record in the form that files store, or "" if there is none.
func (h *History) RecordText() string { return h.record.text }

// Ancestry says which earlier claims the data descends from. A claim is a sentinel group's numbered right to issue
// in-sync sets.
func (h *History) Ancestry() syncset.Ancestry { return h.record.ancestry }

// AncestryText returns Ancestry in the form that files store, or "" if the data has never had an in-sync set.
func (h *History) AncestryText() string { return h.record.ancestryText }

// SetRecord notes that the data has reached the stream's record of the in-sync set x. The parameter after is the offset
// at which that record begins.
func (h *History) SetRecord(x syncset.Set, after int64) {
	h.keepRecord(x, h.record.ancestry.After(h.record.set, after, x))
}

// AppendRecord appends the record of the in-sync set x to a primary's stream. From there on the stream describes this
// data by definition, so the data is no longer marked as incomplete (see Void).
func (h *History) AppendRecord(x syncset.Set) {
	if h.record.text == "" {
		// Bytes counted as idle so far may include deletions by expiry or eviction, which strict mode counts as writes.
		h.source.Idle = 0
	}
	h.record.void = false
	h.SetRecord(x, h.offset)
	wire := resp.AppendCommand(nil, "PING", x.String())
	h.AppendRaw(wire, h.db)
	h.source.Idle += int64(len(wire))
}

// SetUnled records whether the server is a strict primary that leads no in-sync set. Such a server should append
// nothing. If it does, its offset must not be taken for an offset of the last set's members.
func (h *History) SetUnled(on bool) { h.unled = on }

// leaveSet appends the record of the last in-sync set to the stream again, once. The repetition tells the files and
// every replica at which offset the data stopped belonging to that set.
func (h *History) leaveSet() {
	if x := h.record.set; len(x.Members) > 0 && !h.record.ancestry.HasLeft(x.Number) {
		h.AppendRecord(x)
	}
}

func (h *History) keepRecord(x syncset.Set, a syncset.Ancestry) {
	if h.record.void {
		return
	}
	h.record = record{set: x, ancestry: a}
	if !x.Number.IsZero() {
		h.record.text, h.record.ancestryText = x.String(), a.String()
	}
}

// ReadRecord parses the text of an in-sync set's record from the stream, and calls SetRecord. If text is malformed, it
// marks the data as incomplete (see Void).
func (h *History) ReadRecord(text string, after int64) {
	x, err := syncset.ParseSet(text)
	if err != nil {
		h.Void()
		return
	}
	h.SetRecord(x, after)
}

// RestoreRecord adopts the in-sync set and ancestry that a file has stored (see RecordText and AncestryText). If either
// is malformed, it marks the data as incomplete (see Void).
func (h *History) RestoreRecord(set, ancestry string) {
	x, setErr := syncset.ParseSet(set)
	a, ancestryErr := syncset.ParseAncestry(ancestry, x.Number)
	if setErr != nil && set != "" || ancestryErr != nil {
		h.Void()
		return
	}
	h.keepRecord(x, a)
	if h.offset == h.second-1 { // Restore has begun a new id here.
		h.fork.record = h.record
	}
}

// Void marks the data as lacking part of its history. The server has no strict-mode position until its next full sync,
// and gets a new identity ([Holder]), so that no existing in-sync set names it.
func (h *History) Void() {
	if !h.record.void {
		h.record, h.holder = record{void: true}, Holder{NewID(), NewID()}
	}
}

// Distrust marks data that was loaded from a damaged file as incomplete (see Void), and remembers the position in the
// file's last annotation. set is the in-sync set there, encoded as by RecordText, and written is the offset at which
// the last write ends.
func (h *History) Distrust(set string, written int64) {
	h.Void()
	if x, err := syncset.ParseSet(set); err == nil {
		h.record.noted = syncset.Position{Set: x.Number, Offset: max(written, 0)}
	}
}

// Noted returns the position of the last write according to a damaged file (see Distrust), while the data is marked as
// incomplete (see Void). It is zero if that is unknown.
func (h *History) Noted() syncset.Position { return h.record.noted }

// Voided reports whether the data is marked as lacking part of its history; see Void.
func (h *History) Voided() bool { return h.record.void }

// Holder returns the ids by which in-sync sets name this server.
func (h *History) Holder() Holder { return h.holder }

// SetHolder sets the ids by which in-sync sets name this server.
func (h *History) SetHolder(who Holder) { h.holder = who }

// Withhold stops or resumes the output to all replicas. Other loops may send the stream and snapshots at any time. So
// if an in-sync set's record must be on disk before any replica sees it, the caller stops the output before it appends
// the record.
func (h *History) Withhold(on bool) {
	h.withheld.Store(on)
	h.grown = true // Makes the replicas' paused outputs be polled again.
}
