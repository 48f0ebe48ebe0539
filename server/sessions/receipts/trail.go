package receipts

import (
	"slices"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// Trail is a primary's record of one crash-protected session: its output, its receipts (which requests have run) and
// its anchors (points from which it could resume on another server). Positions in the output are byte counts from the
// trail's beginning. Where a method takes unsent, that is the output that the session has produced but that has not
// been passed to Send yet.
type Trail struct {
	key Key

	sent output
	// logged is the output position from which the next receipt includes replies. Earlier output need not be replicated
	// any more.
	logged uint64
	// confirmed holds the receipt and output counts at the last anchor (resume point) that the front port has confirmed.
	confirmed counts

	// receipts counts the session's receipts: the records, sent to replicas, of which of its requests have run.
	receipts uint64
	// mark is the replication offset that must be committed before the next [Cut] becomes an anchor, a point from which
	// the session could resume on another server.
	mark int64
	// state is the session's state as recorded in each server's [Table], or nil if the session has no record there.
	state *State

	// cuts lists the candidate resume points (see [Cut]) that are not committed yet, oldest first.
	cuts []Cut
	// unconfirmed holds the receipt and output counts at each anchor (resume point) that the front port has not confirmed
	// yet, oldest first.
	unconfirmed []counts
	// anchors counts the session's anchors (points from which it could resume on another server). It wraps around, as
	// keep.Decoder.Anchors does.
	anchors uint32
}

// State is an immutable description of a session's state, such as its login, database and subscriptions.
type State struct {
	// Script holds the commands that rebuild the state. The front port gets it as keep.KindState.
	Script []byte
	// Sealed is Script encrypted, the form in which it is sent to replicas. It is empty if the session cannot continue on
	// another server.
	Sealed []byte
}

// counts holds how many receipts (records of requests that have run) and bytes of output a session had produced at one
// moment.
type counts struct{ receipts, output uint64 }

// Cut is a moment between two requests of a session. Once it is committed it becomes an anchor: a point from which the
// session can resume on another server.
type Cut struct {
	// Taken, Flags and Replay are as in keep.Checkpoint.
	Taken  uint64
	Flags  keep.Flags
	Replay uint64
	// DeadlineMs is when the blocked command, or else the next one, times out. With 0 the command's own timeout applies.
	DeadlineMs int64
	State      *State
	// Waiting is the blocked request, if Flags has keep.Waits.
	Waiting []byte
	// Offset is the replication offset at this moment of the session.
	Offset int64

	counts
	mark int64
}

// NewTrail returns the Trail for a session that may have seen the data up to the given replication offset.
func NewTrail(key Key, offset int64) Trail { return Trail{key: key, mark: offset} }

// Mark returns the replication offset that must be committed before the session could resume from its current position
// on another server.
func (t *Trail) Mark() int64 { return t.mark }

// Await makes the next [Cut] wait until offset is committed, before the session may resume from it on another server.
func (t *Trail) Await(offset int64) { t.mark = max(t.mark, offset) }

// Send is called with output that is about to be handed to the connection. It keeps up to limit bytes that the front
// port has not confirmed, since replicas may need those replies to recover the session. It may replace the Done
// callbacks in w.Shared.
func (t *Trail) Send(w *resp.Writer, limit uint64) {
	t.sent.add(w, t.logged)
	if t.sent.to-t.sent.from > limit {
		t.skipTo(t.sent.to - limit)
	}
}

// skipTo makes all later receipts (replicated records of the session's progress) omit the output that precedes
// position.
func (t *Trail) skipTo(position uint64) {
	t.logged = max(t.logged, position)
	t.sent.dropBefore(position)
}

// Write adds to m a receipt: the record, for replicas, that one command has run. m is the next message to be applied to
// table. taken is the input position at which the command ends, and end is the replication offset at which its effects
// end. Its reply is the last in unsent.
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
	m.bytes = t.sent.appendTo(slices.Grow(m.bytes, int(r.output-t.logged)+commitBytes))
	m.bytes = appendEnd(m.bytes, unsent, int(max(t.logged, t.sent.to)-t.sent.to))
	t.skipTo(r.output)
}

// Unlogged returns how many bytes of the session's output the next receipt (replicated record of its progress) would
// have to include.
func (t *Trail) Unlogged(unsent *resp.Writer) int { return int(t.Output(unsent) - t.logged) }

// Output is the position at which the session's output ends.
func (t *Trail) Output(unsent *resp.Writer) uint64 { return t.sent.to + uint64(unsent.Len()) }

// Cut records the session's current position, which becomes an anchor (resume point) once it is committed.
func (t *Trail) Cut(c Cut, unsent *resp.Writer) {
	c.counts, c.mark = counts{t.receipts, t.Output(unsent)}, t.mark
	if len(t.cuts) == cutsMax {
		t.cuts = t.cuts[:cutsMax-1]
	}
	t.cuts = append(t.cuts, c)
}

// Due returns the replication offset that must be committed before Anchor can return the oldest pending [Cut]. waits is
// false if there is none.
func (t *Trail) Due() (offset int64, waits bool) {
	if len(t.cuts) == 0 {
		return 0, false
	}
	return t.cuts[0].mark, true
}

// Anchor turns the newest [Cut] that is committed, and whose output has been sent, into an anchor: a point from which
// the session can resume on another server. ok is false if there is none. The caller sends the Cut's session state, its
// blocked request and the checkpoint to the front port.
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
	// Forget the oldest unconfirmed anchor (resume point). If the front port confirms it later, that is ignored.
	if len(t.unconfirmed) == unconfirmedMax {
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

// DropCuts forgets the candidate resume points ([Cut]) that await a commit. It is called when a later checkpoint, one
// that is not a resume point, is about to be sent.
func (t *Trail) DropCuts() { t.cuts = nil }

// Confirm records that the front port has received the given number of the session's anchors (resume points), and drops
// the output before the last of them.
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

// Anchors returns how many anchors (points from which it could resume on another server) the session has had. The
// number wraps around.
func (t *Trail) Anchors() uint32 { return t.anchors }

// IsSettled reports whether the servers' tables still have a record of the session although the front port has
// confirmed all of its receipts, and so no longer needs that record.
func (t *Trail) IsSettled() bool { return t.state != nil && t.confirmed.receipts == t.receipts }

// Forget adds to m an entry that makes every server drop this session from its [Table].
func (t *Trail) Forget(m *Message) {
	m.Forget(t.key)
	t.state = nil
}

// Close drops all the output that is kept.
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

// HasSpent reports whether TakeSpent would return any buffers.
func (t *Trail) HasSpent() bool { return len(t.sent.spent) > 0 }

// TakeSpent returns the shared output buffers that t no longer needs. The connection's goroutine must call Done on
// each. The list is valid until t is used again.
func (t *Trail) TakeSpent() []resp.Shared {
	spent := t.sent.spent
	t.sent.spent = spent[:0]
	return spent
}
