package sessions

import (
	"valkey/frontend/keep"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/sessions/receipts"
)

// anchoring is the part of a [cover] that tracks the session's recovery points. A cut is a point between two requests;
// once all before it is committed, it goes to the front port as an anchor.
type anchoring struct {
	// last is the session's position at its last recovery point (cut).
	last position
	// lastOffset is the replication offset at the session's last recovery point (cut).
	lastOffset int64
	// lastMs is when the session's last recovery point (cut) was recorded.
	lastMs clock.Instant
	// shown is the session state that the front port has, or nil if that is unknown.
	shown *receipts.State

	// owesCut forces a new recovery point (cut) even if the session's position has not changed.
	owesCut bool
	// isAnchored is true if the last progress report (checkpoint) sent to the front port included a recovery point
	// (anchor).
	isAnchored   bool
	ticketIsSent bool
}

// position is how far a session has got. A new recovery point (cut) is needed only when it changes.
type position struct {
	taken, output uint64
	flags         keep.Flags
	state         *receipts.State
}

// anchorAgeMs is the age at which an idle session gets a new recovery point (anchor). It is well below
// receipts.AgeMaxMs, since a new primary cannot tell what has run after an anchor once a later receipt has expired.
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

// cut records the session's current position as a future anchor. taken is how many bytes of its input have been
// consumed. It reports false if the session could not continue from there on another server.
func (v *cover) cut(taken uint64) bool {
	e, cl := v.all.Engine, v.client
	block, listens := cl.Block, cl.Subs.Count() > 0
	switch {
	case cl.CloseAfter, block != nil && block.Kind == session.BlockYield:
		// Keep the last recovery point (anchor). The front port passes the later output on to the client once the connection
		// closes or the script ends.
		return v.isAnchored
	case !repeatable(block), !cl.Movable():
		return false
	case listens && e.Busy(): // A running script's published messages have no offset in the stream yet.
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
	// Send the blocked command as it is now, since it may have rewritten its arguments, as XREAD does with $.
	if cut.Flags.Has(keep.Waits) {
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

// needsNewAnchor reports whether the session's last recovery point (anchor) is so old that a new primary might soon be
// unable to resume from it.
func (v *cover) needsNewAnchor() bool {
	c := v.all
	if v.client.Subs.Count() > 0 && (!v.isAnchored || v.lastOffset < c.backlog.recent()) {
		return true
	}
	return c.Engine.Now().MsSince(v.lastMs) >= anchorAgeMs
}
