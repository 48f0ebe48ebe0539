package sessions

import (
	"cmp"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// recoveryPoints is the part of a [protection] that tracks the session's recovery points. Each begins as a
// receipts.Boundary.
type recoveryPoints struct {
	// last is the session's position at its last boundary.
	last position
	// lastOffset is the replication offset at the session's last boundary.
	lastOffset int64
	// lastMs is when the session's last boundary was recorded.
	lastMs clock.Instant
	// awaitedChanges is Subscriptions.Changes as of the last boundary. If it differs, the output may have uncommitted
	// messages although no subscription is left.
	awaitedChanges uint32
	// shown is the session state that the front port has, or nil if that is unknown.
	shown *receipts.State
	// shownChanges is the position in the session's keep.ChangeLog up to which the front port has been sent it.
	shownChanges uint64
	// shownObstacle is the last obstacle that the front port has been sent since the last recovery point.
	shownObstacle obstacle

	// owesBoundary forces a new boundary even if the session's position has not changed.
	owesBoundary bool
	// hasRecoveryPoint is true if the last progress report sent to the front port included a recovery point.
	hasRecoveryPoint bool
	tokenIsSent      bool
}

// position is how far a session has got. A new boundary is needed only when it changes.
type position struct {
	taken, output uint64
	flags         keep.Flags
	state         *receipts.State
}

// recoveryPointAgeMs is the age at which an idle session gets a new recovery point. It is well below receipts.AgeMaxMs,
// since a new primary cannot tell what has run after a recovery point once a later receipt has expired.
const recoveryPointAgeMs = receipts.AgeMaxMs / 5

// AppendRecoveryPoint implements session.Protection.
func (v *protection) AppendRecoveryPoint(b []byte, taken uint64) (frames []byte, isDone bool) {
	v.all.endTurn(v)
	v.confirm()
	if v.sessionLog.HasSpent() {
		spent := v.sessionLog.TakeSpent()
		v.conn.Discard(spent)
		clear(spent)
	}
	if why := v.addBoundary(taken); why != noObstacle {
		v.sessionLog.DropBoundaries()
		v.last, v.shown = position{}, nil
		v.hasRecoveryPoint = false
		return v.appendObstacle(b, why), false
	}
	boundary, point, ok := v.sessionLog.RecoveryPoint(v.all.committed, int64(v.all.Engine.Now()))
	if !ok {
		return b, true
	}
	if !v.tokenIsSent {
		v.tokenIsSent = true
		b = keep.AppendFrame(b, keep.KindRecoveryToken, v.token[:])
	}
	if boundary.State != v.shown {
		b = v.appendState(b, boundary.State)
	}
	if boundary.Waiting != nil {
		b = keep.AppendFrame(b, keep.KindWaiting, boundary.Waiting)
	}
	v.hasRecoveryPoint, v.shownObstacle = true, noObstacle
	return point.Append(b), true
}

func (v *protection) appendState(b []byte, state *receipts.State) []byte {
	body := state.Script
	if state.Delta != nil {
		delta := *state.Delta
		if v.shown != nil && v.shown.Delta != nil && v.shown.Delta.Outline.Equal(delta.Outline) {
			delta.Outline = keep.Outline{}
		}
		body = delta.Encode(v.shownChanges)
		v.shownChanges = delta.Log.End()
	}
	v.shown = state
	if v.client.Subs.Count() > manySubscriptions {
		v.client.Kept.ExemptBytes = max(v.client.Kept.ExemptBytes, len(body))
	}
	return keep.AppendFrame(b, keep.KindState, body)
}

func (v *protection) appendObstacle(b []byte, why obstacle) []byte {
	if why == v.shownObstacle || !v.client.Kept.TakesDeltas {
		return b
	}
	v.shownObstacle = why
	return keep.AppendFrame(b, keep.KindObstacle, []byte(why))
}

// addBoundary records the session's current position as a future recovery point. taken is how many bytes of its input
// have been consumed. It returns what, if anything, keeps the session from continuing there on another server.
func (v *protection) addBoundary(taken uint64) obstacle {
	e, cl := v.all.Engine, v.client
	block, listens := cl.Block, cl.Subs.Count() > 0
	switch {
	case cl.CloseAfter, block != nil && block.Kind == session.BlockYield:
		// Keep the last recovery point. The front port passes the later output on to the client once the connection closes or
		// the script ends.
		if v.hasRecoveryPoint {
			return noObstacle
		}
		return cmp.Or(v.shownObstacle, obstacleEarly)
	case !repeatable(block):
		return obstacleBlocked
	case !cl.Movable():
		return cmp.Or(lastingObstacle(cl), obstacleClosing)
	case listens && e.Busy(): // A running script's published messages have no offset in the stream yet.
		v.owesBoundary = true
		v.await(e.History.Offset() + 1)
		return noObstacle
	case listens && !v.all.subscribers.prepareBoundary(cl):
		return obstacleMessages
	case listens || cl.Kept.Exposed || cl.Subs.Changes() != v.awaitedChanges:
		cl.Kept.Exposed = false
		v.awaitedChanges = cl.Subs.Changes()
		v.await(e.History.Offset())
	}
	boundary := receipts.Boundary{
		Taken: taken, Flags: e.Front.KeptFlags(cl), Offset: e.History.Offset(), DeadlineMs: int64(deadlineOf(cl)),
	}
	if block != nil && block.Kind == session.BlockKeys {
		boundary.Flags |= keep.Waits
	} else if block != nil {
		boundary.Taken = cl.Kept.RequestStart
	}
	var why obstacle
	if boundary.State, why = v.describe(boundary.Taken); why != noObstacle {
		return why
	}
	now := position{boundary.Taken, v.sessionLog.Output(&cl.W), boundary.Flags, boundary.State}
	if now == v.last && !v.owesBoundary {
		return noObstacle
	}
	// Send the blocked command as it is now, since it may have rewritten its arguments, as XREAD does with $.
	if boundary.Flags.Has(keep.Waits) {
		if cl.ArgvBytes > keep.CarriedMax/2 {
			return obstacleRequest
		}
		boundary.Waiting = resp.AppendCommand(nil, block.Argv...)
	}
	boundary.Replay = v.replay(boundary.Taken)
	v.sessionLog.AddBoundary(boundary, &cl.W)
	v.last, v.owesBoundary = now, false
	v.lastOffset, v.lastMs = boundary.Offset, e.Now()
	return noObstacle
}

// needsNewRecoveryPoint reports whether the session's last recovery point is so old that a new primary might soon be
// unable to resume from it.
func (v *protection) needsNewRecoveryPoint() bool {
	c := v.all
	if v.client.Subs.Count() > 0 && (!v.hasRecoveryPoint || v.lastOffset < c.backlog.recent()) {
		return true
	}
	return c.Engine.Now().MsSince(v.lastMs) >= recoveryPointAgeMs
}
