package receipts

import (
	"slices"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// SessionLog is a primary's record of one crash-protected session: its output, its receipts (which requests have run)
// and its recovery points. Positions in the output are byte counts from the session log's beginning. Where a method
// takes unsent, that is the output that the session has produced but that has not been passed to Send yet.
type SessionLog struct {
	key Key

	sent output
	// logged is the output position from which the next receipt includes replies. Earlier output need not be replicated
	// any more.
	logged uint64
	// confirmed holds the receipt and output counts at the last recovery point that the front port has confirmed.
	confirmed counts

	// receipts counts the session's receipts: the records, sent to replicas, of which of its requests have run.
	receipts uint64
	// mark is the replication offset that must be committed before the next [Boundary] becomes a recovery point.
	mark int64
	// state is the session's state as recorded in each server's [Table], or nil if the session has no record there.
	state *State

	// boundaries lists those that are not committed yet, oldest first.
	boundaries []Boundary
	// unconfirmed holds the receipt and output counts at each recovery point that the front port has not confirmed yet,
	// oldest first.
	unconfirmed []counts
	// recoveryPoints counts the session's recovery points. It wraps around, as keep.Decoder.RecoveryPoints does.
	recoveryPoints uint32
}

// State is an immutable description of a session's state, such as its login, database and subscriptions.
type State struct {
	// Script holds the commands that rebuild the state. The front port gets it as keep.KindState.
	Script []byte
	// Delta, unless it is nil, stands for Script.
	Delta *keep.Delta
	// Sealed is Script encrypted, the form in which it is sent to replicas. It is empty if the session cannot continue on
	// another server.
	Sealed []byte
}

// counts holds how many receipts (records of requests that have run) and bytes of output a session had produced at one
// moment. changes is the end of its keep.ChangeLog, or 0 if its state was no keep.Delta.
type counts struct{ receipts, output, changes uint64 }

// Boundary is a moment between two requests of a session. Once it is committed it becomes a recovery point.
type Boundary struct {
	// Taken, Flags and Replay are as in keep.Progress.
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

// NewSessionLog returns the SessionLog for a session that may have seen the data up to the given replication offset.
func NewSessionLog(key Key, offset int64) SessionLog { return SessionLog{key: key, mark: offset} }

// Mark returns the replication offset that must be committed before the session could resume from its current position
// on another server.
func (t *SessionLog) Mark() int64 { return t.mark }

// Await makes the next [Boundary] wait until offset is committed, before the session may resume from it on another
// server.
func (t *SessionLog) Await(offset int64) { t.mark = max(t.mark, offset) }

// Send is called with output that is about to be handed to the connection. It keeps up to limit bytes that the front
// port has not confirmed, since replicas may need those replies to recover the session. It may replace the Done
// callbacks in w.Shared.
func (t *SessionLog) Send(w *resp.Writer, limit uint64) {
	t.sent.add(w, t.logged)
	if t.sent.to-t.sent.from > limit {
		t.skipTo(t.sent.to - limit)
	}
}

// skipTo makes all later receipts (replicated records of the session's progress) omit the output that precedes
// position.
func (t *SessionLog) skipTo(position uint64) {
	t.logged = max(t.logged, position)
	t.sent.dropBefore(position)
}

// Write adds to m a receipt: the record, for replicas, that one command has run. m is the next message to be applied to
// table. taken is the input position at which the command ends, and end is the replication offset at which its effects
// end. Its reply is the last in unsent.
func (t *SessionLog) Write(m *Message, table *Table, unsent *resp.Writer, taken uint64, end int64, state *State) {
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
func (t *SessionLog) Unlogged(unsent *resp.Writer) int { return int(t.Output(unsent) - t.logged) }

// Output is the position at which the session's output ends.
func (t *SessionLog) Output(unsent *resp.Writer) uint64 { return t.sent.to + uint64(unsent.Len()) }

// AddBoundary records the session's current position, which becomes a recovery point once it is committed.
func (t *SessionLog) AddBoundary(c Boundary, unsent *resp.Writer) {
	c.counts, c.mark = counts{receipts: t.receipts, output: t.Output(unsent)}, t.mark
	if c.State != nil && c.State.Delta != nil {
		c.changes = c.State.Delta.Log.End()
	}
	if len(t.boundaries) == boundariesMax {
		t.boundaries = t.boundaries[:boundariesMax-1]
	}
	t.boundaries = append(t.boundaries, c)
}

// Due returns the replication offset that must be committed before RecoveryPoint can return the oldest pending
// [Boundary]. waits is false if no boundary is pending.
func (t *SessionLog) Due() (offset int64, waits bool) {
	if len(t.boundaries) == 0 {
		return 0, false
	}
	return t.boundaries[0].mark, true
}

// RecoveryPoint turns the newest [Boundary] that is committed, and whose output has been sent, into a recovery point.
// ok is false if no boundary is ready. The caller sends the Boundary's session state, its blocked request and the
// progress report to the front port.
func (t *SessionLog) RecoveryPoint(committed keep.Point, nowMs int64) (c Boundary, point keep.Progress, ok bool) {
	n := 0
	for n < len(t.boundaries) && uint64(t.boundaries[n].mark) <= committed.Offset && t.boundaries[n].output <= t.sent.to {
		n++
	}
	if n == 0 {
		return c, point, false
	}
	c = t.boundaries[n-1]
	t.boundaries = slices.Delete(t.boundaries, 0, n)
	// Forget the oldest unconfirmed recovery point. If the front port confirms it later, that is ignored.
	if len(t.unconfirmed) == unconfirmedMax {
		t.unconfirmed = t.unconfirmed[1:]
	}
	t.unconfirmed = append(t.unconfirmed, c.counts)
	t.recoveryPoints++

	committed.Offset = min(committed.Offset, uint64(c.Offset))
	point = keep.Progress{Taken: c.Taken, Flags: c.Flags | keep.CrashProtected, RecoveryPoint: keep.RecoveryPoint{
		Point: committed, Receipts: c.receipts, Output: c.output, Ahead: t.sent.to - c.output, Replay: c.Replay,
	}}
	if c.DeadlineMs != 0 {
		point.WaitMs = uint64(max(c.DeadlineMs-nowMs, 1))
	}
	return c, point, true
}

// DropBoundaries forgets the boundaries that await a commit. It is called when a later progress report, one that is not
// a recovery point, is about to be sent.
func (t *SessionLog) DropBoundaries() { t.boundaries = nil }

// Confirm records that the front port has received the given number of the session's recovery points, and drops the
// output before the last of them.
func (t *SessionLog) Confirm(recoveryPoints uint32) {
	behind := uint64(t.recoveryPoints - recoveryPoints)
	if behind >= uint64(len(t.unconfirmed)) {
		return
	}
	n := len(t.unconfirmed) - int(behind)
	t.confirmed = t.unconfirmed[n-1]
	t.unconfirmed = slices.Delete(t.unconfirmed, 0, n)
	t.skipTo(t.confirmed.output)
}

// ConfirmedChanges returns a position in the session's keep.ChangeLog that the front port is known to have reached.
func (t *SessionLog) ConfirmedChanges() uint64 { return t.confirmed.changes }

// RecoveryPoints returns how many recovery points the session has had. The number wraps around.
func (t *SessionLog) RecoveryPoints() uint32 { return t.recoveryPoints }

// CanForget reports whether the servers' tables still have a record of the session although the front port has
// confirmed all of its receipts, and so no longer needs that record.
func (t *SessionLog) CanForget() bool { return t.state != nil && t.confirmed.receipts == t.receipts }

// Forget adds to m an entry that makes every server drop this session from its [Table].
func (t *SessionLog) Forget(m *Message) {
	m.Forget(t.key)
	t.state = nil
}

// Close drops all the output that is kept.
func (t *SessionLog) Close() { t.skipTo(t.sent.to) }

// Trim frees the buffers that are empty.
func (t *SessionLog) Trim() {
	if len(t.sent.pieces) == 0 {
		t.sent.pieces, t.sent.copied = nil, nil
		t.sent.head = 0
	}
	if len(t.boundaries) == 0 {
		t.boundaries = nil
	}
	if len(t.unconfirmed) == 0 {
		t.unconfirmed = nil
	}
}

// HasSpent reports whether TakeSpent would return any buffers.
func (t *SessionLog) HasSpent() bool { return len(t.sent.spent) > 0 }

// TakeSpent returns the shared output buffers that t no longer needs. The connection's goroutine must call Done on
// each. The list is valid until t is used again.
func (t *SessionLog) TakeSpent() []resp.Shared {
	spent := t.sent.spent
	t.sent.spent = spent[:0]
	return spent
}
