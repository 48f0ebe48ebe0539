package sessions

import (
	"valkey/frontend/keep"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/sessions/receipts"
)

// anchoring is what a cover knows of its cuts and anchors.
type anchoring struct {
	last       position        // The last cut was made here.
	lastOffset int64           // The stream ended here then.
	lastMs     clock.Instant   // This was its time.
	shown      *receipts.State // The front port has this state. It is nil if that is unknown.

	owesCut      bool // A cut is due, even at the same position.
	isAnchored   bool // The last checkpoint had an anchor.
	ticketIsSent bool
}

// position tells one cut of a session from the next.
type position struct {
	taken, output uint64
	flags         keep.Flags
	state         *receipts.State
}

// anchorAgeMs is the age from which an idle session's anchor is replaced. A table cannot vouch for an anchor that is
// older than a receipt which has expired.
const anchorAgeMs = receipts.AgeMaxMs / 5

// AppendAnchor implements session.Cover.
func (v *cover) AppendAnchor(b []byte, taken uint64) (frames []byte, isDone bool) {
	v.all.endTurn(v)
	v.confirm()
	if v.trail.HasSpent() {
		spent := v.trail.TakeSpent()
		v.conn.Discard(spent)
		clear(spent)
	}
	if !v.cut(taken) {
		v.trail.DropCuts()
		v.last, v.shown = position{}, nil
		v.isAnchored = false
		return b, false
	}
	cut, point, ok := v.trail.Anchor(v.all.committed, int64(v.all.Engine.Now()))
	if !ok {
		return b, true
	}
	if !v.ticketIsSent {
		v.ticketIsSent = true
		b = keep.AppendFrame(b, keep.KindTicket, v.ticket[:])
	}
	if cut.State != v.shown {
		v.shown = cut.State
		b = keep.AppendFrame(b, keep.KindState, cut.State.Script)
	}
	if cut.Waiting != nil {
		b = keep.AppendFrame(b, keep.KindWaiting, cut.Waiting)
	}
	v.isAnchored = true
	return point.Append(b), true
}

// cut notes where the session stands. It reports false if the session could not continue from there.
func (v *cover) cut(taken uint64) bool {
	e, cl := v.all.Engine, v.client
	block, listens := cl.Block, cl.Subs.Count() > 0
	switch {
	case cl.CloseAfter, block != nil && block.Kind == session.BlockYield: // The end of either releases the output.
		return v.isAnchored
	case !repeatable(block), !cl.Movable():
		return false
	case listens && e.Busy(): // The script's messages have no place in the stream yet.
		v.owesCut = true
		v.await(e.History.Offset() + 1)
		return true
	case listens || cl.Kept.Exposed:
		cl.Kept.Exposed = false
		v.await(e.History.Offset())
	}
	cut := receipts.Cut{
		Taken: taken, Flags: e.Front.KeptFlags(cl), Offset: e.History.Offset(), DeadlineMs: int64(deadlineOf(cl)),
	}
	if block != nil && block.Kind == session.BlockKeys {
		cut.Flags |= keep.Waits
	} else if block != nil {
		cut.Taken = cl.Kept.RequestStart
	}
	if cut.State = v.describe(cut.Taken); cut.State == nil {
		return false
	}
	now := position{cut.Taken, v.trail.Output(&cl.W), cut.Flags, cut.State}
	if now == v.last && !v.owesCut {
		return true
	}
	if cut.Flags.Has(keep.Waits) { // The command may have changed its arguments, as XREAD does with $.
		if cl.ArgvBytes > keep.CarriedMax/2 {
			return false
		}
		cut.Waiting = resp.AppendCommand(nil, block.Argv...)
	}
	cut.Replay = v.replay(cut.Taken)
	v.trail.Cut(cut, &cl.W)
	v.last, v.owesCut = now, false
	v.lastOffset, v.lastMs = cut.Offset, e.Now()
	return true
}

// needsNewAnchor reports whether a successor might soon be unable to vouch for the last anchor.
func (v *cover) needsNewAnchor() bool {
	c := v.all
	if v.client.Subs.Count() > 0 && (!v.isAnchored || v.lastOffset < c.backlog.recent()) {
		return true
	}
	return c.Engine.Now().MsSince(v.lastMs) >= anchorAgeMs
}
