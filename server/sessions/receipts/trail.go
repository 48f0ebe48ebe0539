package receipts

import (
	"slices"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// Trail is a primary's account of one covered session: its output, its receipts and its anchors. Positions in the
// output count from the trail's beginning. The unsent writer of each call is the output that the session has produced,
// and that Send has not been given yet.
type Trail struct {
	key Key

	sent      output
	logged    uint64 // No later receipt has to include the output before this position.
	confirmed counts // The front port has an anchor with these.

	receipts uint64 // The session has had so many.
	mark     int64  // The next cut becomes an anchor once this offset is committed.
	state    *State // The tables have this state. It is nil unless they have a record of the session.

	cuts        []Cut    // These wait for a commit.
	unconfirmed []counts // These are the last anchors.
	anchors     uint32   // The session has had so many. The number wraps around, as keep.Decoder.Anchors does.
}

// State is one description of a session. It never changes.
type State struct {
	Script []byte // The front port gets this, as keep.KindState.
	Sealed []byte // Receipts have this. It is empty if the session cannot continue elsewhere.
}

// counts say how far a session has come.
type counts struct{ receipts, output uint64 }

// Cut is a moment between two requests of a session, which becomes an anchor when it is committed.
type Cut struct {
	Taken      uint64 // This and the next two are as in keep.Checkpoint.
	Flags      keep.Flags
	Replay     uint64
	DeadlineMs int64 // The next command, or the blocked one, stops waiting at this time. With 0 it decides that itself.
	State      *State
	Waiting    []byte // This is the blocked request, with keep.Waits.
	Offset     int64  // The stream ends here.

	counts
	mark int64
}

// NewTrail begins the trail of a session that may have seen the stream up to an offset.
func NewTrail(key Key, offset int64) Trail { return Trail{key: key, mark: offset} }

// Mark is the offset that has to be committed before the session's present position can be an anchor.
func (t *Trail) Mark() int64 { return t.mark }

// Await raises the mark.
func (t *Trail) Await(offset int64) { t.mark = max(t.mark, offset) }

// Send takes output that is about to be handed to the connection, and keeps up to limit bytes that the front port has
// not confirmed. It may replace the Done of the writer's parts.
func (t *Trail) Send(w *resp.Writer, limit uint64) {
	t.sent.add(w, t.logged)
	if t.sent.to-t.sent.from > limit {
		t.skipTo(t.sent.to - limit)
	}
}

// skipTo leaves the output before a position out of all later receipts.
func (t *Trail) skipTo(position uint64) {
	t.logged = max(t.logged, position)
	t.sent.dropBefore(position)
}

// Write adds a receipt to the message for the next batch of a table. The command ends at the byte taken of the input,
// its effects at the offset end, and its reply is the last in unsent.
func (t *Trail) Write(m *Message, table *Table, unsent *resp.Writer, taken uint64, end int64, state *State) {
	t.receipts++
	t.Await(end)
	r := receipt{number: t.receipts, end: end, taken: taken, output: t.Output(unsent)}
	allowed := uint64(repliesMax)
	if uint64(table.bytes+len(m.bytes))+r.output-t.logged > BytesMax {
		allowed = repliesMaxFull
	}
	if r.output-t.confirmed.output > allowed || len(state.Sealed) == 0 {
		t.skipTo(r.output)
	}
	m.turnTo(t.key)
	if state != t.state {
		t.state = state
		m.state(state.Sealed)
	}
	m.receipt(r, t.confirmed.output, r.output-t.logged)
	m.bytes = t.sent.appendTo(m.bytes)
	m.bytes = appendEnd(m.bytes, unsent, int(max(t.logged, t.sent.to)-t.sent.to))
	t.skipTo(r.output)
}

// Unlogged is how many bytes of output the next receipt would include.
func (t *Trail) Unlogged(unsent *resp.Writer) int { return int(t.Output(unsent) - t.logged) }

// Output is the position at which the session's output ends.
func (t *Trail) Output(unsent *resp.Writer) uint64 { return t.sent.to + uint64(unsent.Len()) }

// Cut notes the session's present position.
func (t *Trail) Cut(c Cut, unsent *resp.Writer) {
	c.counts, c.mark = counts{t.receipts, t.Output(unsent)}, t.mark
	if len(t.cuts) == cutsMax {
		t.cuts = t.cuts[:cutsMax-1]
	}
	t.cuts = append(t.cuts, c)
}

// Due returns the offset that has to be committed before Anchor has anything, unless no cut waits.
func (t *Trail) Due() (offset int64, waits bool) {
	if len(t.cuts) == 0 {
		return 0, false
	}
	return t.cuts[0].mark, true
}

// Anchor takes the last cut that is committed up to a point and whose output has been sent, if there is one. The caller
// sends its state, its waiting request and the checkpoint.
func (t *Trail) Anchor(committed keep.Point, nowMs int64) (c Cut, point keep.Checkpoint, ok bool) {
	n := 0
	for n < len(t.cuts) && uint64(t.cuts[n].mark) <= committed.Offset && t.cuts[n].output <= t.sent.to {
		n++
	}
	if n == 0 {
		return c, point, false
	}
	c = t.cuts[n-1]
	t.cuts = slices.Delete(t.cuts, 0, n)
	if len(t.unconfirmed) == unconfirmedMax { // A confirmation of the one that goes is then ignored.
		t.unconfirmed = t.unconfirmed[1:]
	}
	t.unconfirmed = append(t.unconfirmed, c.counts)
	t.anchors++

	committed.Offset = min(committed.Offset, uint64(c.Offset))
	point = keep.Checkpoint{Taken: c.Taken, Flags: c.Flags | keep.Covered, Anchor: keep.Anchor{
		Point: committed, Receipts: c.receipts, Output: c.output, Ahead: t.sent.to - c.output, Replay: c.Replay,
	}}
	if c.DeadlineMs != 0 {
		point.WaitMs = uint64(max(c.DeadlineMs-nowMs, 1))
	}
	return c, point, true
}

// DropCuts forgets the cuts that wait, as a checkpoint without an anchor is about to pass them.
func (t *Trail) DropCuts() { t.cuts = nil }

// Confirm takes a front port's word that it has got so many of the trail's anchors.
func (t *Trail) Confirm(anchors uint32) {
	behind := uint64(t.anchors - anchors)
	if behind >= uint64(len(t.unconfirmed)) {
		return
	}
	n := len(t.unconfirmed) - int(behind)
	t.confirmed = t.unconfirmed[n-1]
	t.unconfirmed = slices.Delete(t.unconfirmed, 0, n)
	t.skipTo(t.confirmed.output)
}

// Anchors is how many anchors the session has had. The number wraps around.
func (t *Trail) Anchors() uint32 { return t.anchors }

// IsSettled reports whether the tables have a record of the session that its front port no longer needs.
func (t *Trail) IsSettled() bool { return t.state != nil && t.confirmed.receipts == t.receipts }

// Forget drops the session's record from the tables.
func (t *Trail) Forget(m *Message) {
	m.Forget(t.key)
	t.state = nil
}

// Close gives up the output that is kept.
func (t *Trail) Close() { t.skipTo(t.sent.to) }

// Trim frees the buffers that are empty.
func (t *Trail) Trim() {
	if len(t.sent.pieces) == 0 {
		t.sent.pieces, t.sent.copied = nil, nil
		t.sent.head = 0
	}
	if len(t.cuts) == 0 {
		t.cuts = nil
	}
	if len(t.unconfirmed) == 0 {
		t.unconfirmed = nil
	}
}

// HasSpent reports whether TakeSpent has anything.
func (t *Trail) HasSpent() bool { return len(t.sent.spent) > 0 }

// TakeSpent returns the parts that the trail has finished with. The connection's goroutine has to call their Done.
// The list is valid until the trail is used again.
func (t *Trail) TakeSpent() []resp.Shared {
	spent := t.sent.spent
	t.sent.spent = spent[:0]
	return spent
}
