package sessions

import (
	"slices"

	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// protection lets one session survive a crash of the primary, and implements session.Protection. It sends the replicas
// receipts (records of which requests have run), and sends the front port recovery points. This file has the receipts
// and the end of the protection; recoverypoints.go has the recovery points.
type protection struct {
	all        *Protector
	client     *session.Client
	conn       *netloop.Conn
	token      keep.RecoveryToken
	key        receipts.Key
	sessionLog receipts.SessionLog

	// written is the replication offset at which the session's last recorded write ends. A client that gets past it needs
	// a new receipt.
	written int64
	stateCache
	recoveryPoints

	// former identifies the previous primary's receipts (records of which requests have run) from which this session was
	// recovered after a crash. It is zero if the session was not recovered.
	former receipts.Key
	// stalledMs is when the session began to wait for the primary to serve again. It is valid for the outage whose number
	// is in the field outage.
	stalledMs clock.Instant
	outage    uint32
	// isAwaiting is true while the session is in Protector.awaiting.
	isAwaiting bool
	// isReleased is true once the front port has ended the session. It will never be recovered, so the records of its
	// requests (receipts) can go.
	isReleased bool
	// wroteLately is true if the session has recorded a write in a receipt since the last call of Tend, about a second
	// ago.
	wroteLately bool
}

// strangerOutputMax is how much output, sent but not yet confirmed by the front port, is kept for a session that has
// not logged in.
const strangerOutputMax = 64 << 10

// guardedBytes is the output size from which free memory is checked before the output is copied into a receipt (the
// record of a request that replicas get).
const guardedBytes = 64 << 10

// roomFactor is the multiple of a large reply's size that must be free in memory before the reply is copied into a
// receipt (a record of which requests have run). The margin is for the replicas, which usually have as much memory, and
// lose all their receipts if they run out.
const roomFactor = 2

// noState is a sentinel value for the session state in a receipt (a record, sent to replicas, of which requests have
// run). It means that the session cannot continue on another server.
var noState = new(receipts.State)

func protectionOf(cl *session.Client) *protection {
	if !cl.CrashProtected() {
		return nil
	}
	return cl.Kept.Protection.(*protection)
}

// protect starts crash protection for a live session, so that it can continue on the next primary.
func (c *Protector) protect(cl *session.Client) *protection {
	v := &protection{all: c, client: cl, conn: cl.Link.(*netloop.Conn), token: newRecoveryToken(), written: cl.WriteOffset}
	v.key = keyOf(v.token)
	v.sessionLog = receipts.NewSessionLog(v.key, 0)
	v.mayDescribeMany = true
	c.protections[v.key], cl.Kept.Protection = v, v
	return v
}

// Finished implements session.Protection.
func (v *protection) Finished() {
	v.all.running.endRequest(v)
	cl := v.client
	switch {
	case !v.all.isLeading():
	case cl.Block == nil && cl.WriteOffset != v.written:
		v.written = cl.WriteOffset
		v.write(v.sealedState())
	case cl.Block == nil:
	case repeatable(cl.Block): // The blocked command has done nothing that would be harmful to repeat.
		v.written = cl.WriteOffset
		v.await(max(cl.WriteOffset, cl.Block.Mark))
	case !cl.Kept.Exposed:
		cl.Kept.Exposed = true
		v.write(noState)
	}
}

// write adds a receipt, a record that the session's last request has run, to the message that the replicas get with
// this batch.
func (v *protection) write(state *receipts.State) {
	c, end := v.all, v.all.Engine.History.Offset()
	if n := v.sessionLog.Unlogged(&v.client.W); n >= guardedBytes && !c.Engine.Memory.CanAllocate(n*roomFactor) {
		// The receipt sent to replicas omits the reply, which still reaches the client unless the server dies first.
		state = noState
	}
	v.sessionLog.Write(&c.message, &c.table, &v.client.W, v.client.Kept.RequestEnd, end, state)
	if c.message.IsLong() { // Send a long message to the replicas now, since appending to it would copy it.
		c.Flush()
	}
	v.wroteLately = true
	v.await(end)
}

// await makes the session's next recovery point wait until offset is committed, before it is sent to the front port.
func (v *protection) await(offset int64) {
	v.sessionLog.Await(offset)
	if !v.isAwaiting && !v.all.isCommitted(offset) {
		v.isAwaiting = true
		v.all.awaiting = append(v.all.awaiting, v)
	}
}

// followCommit is called when the committed offset has advanced. It wakes the session if a recovery point can now be
// sent to its front port, and reports whether the session still waits for a later offset.
func (v *protection) followCommit() bool {
	if offset, waits := v.sessionLog.Due(); waits && v.all.isCommitted(offset) || v.owesBoundary {
		v.client.Wake()
	}
	v.isAwaiting = protectionOf(v.client) == v && !v.all.isCommitted(v.sessionLog.Mark())
	return v.isAwaiting
}

// hasUncommitted reports whether the session has written or read something that an in-sync replica may lack.
func (v *protection) hasUncommitted() bool {
	isHeld := func(h session.Hold) bool { return !v.all.isCommitted(h.Mark) }
	return !v.all.isCommitted(v.sessionLog.Mark()) || slices.ContainsFunc(v.client.Held.Holds, isHeld)
}

// Send implements session.Protection.
func (v *protection) Send(w *resp.Writer) {
	limit := uint64(keep.CarriedMax)
	if v.all.Engine.Front.MustAuthenticate(v.client) {
		limit = strangerOutputMax
	}
	v.confirm()
	v.sessionLog.Send(w, limit)
}

// confirm tells v.sessionLog how many of the session's recovery points the front port has confirmed.
func (v *protection) confirm() {
	v.sessionLog.Confirm(v.conn.Confirmed() - v.client.Kept.RecoveryPoints)
}

// Tend implements session.Protection.
func (v *protection) Tend() {
	v.confirm()
	if !v.wroteLately && v.sessionLog.CanForget() && v.all.isLeading() {
		v.sessionLog.Forget(&v.all.message)
	}
	v.wroteLately, v.mayDescribeMany = false, true
	v.sessionLog.Trim()
	v.owesBoundary = v.owesBoundary || v.needsNewRecoveryPoint()
	if v.owesBoundary || v.sessionLog.HasSpent() {
		v.client.Wake()
	}
}

// End implements session.Protection.
func (v *protection) End() {
	if v.all.isLeading() {
		v.write(noState)
	}
	v.drop()
}

// drop ends the session's crash protection without a final receipt (a record of which requests have run). That is safe
// only if the session will write nothing more here, or if no server would still resume it from one of its recovery
// points.
func (v *protection) drop() {
	c, kept := v.all, v.client.Kept
	if v.isReleased && c.isLeading() {
		v.sessionLog.Forget(&c.message)
	}
	v.sessionLog.Close()
	v.sessionLog.DropBoundaries()
	kept.Spent = append(kept.Spent, v.sessionLog.TakeSpent()...)
	kept.Protection, kept.RecoveryPoints = nil, kept.RecoveryPoints+v.sessionLog.RecoveryPoints()
	kept.Exposed = false
	kept.SubscriptionLog.Stop()
	if kept.Sources != 0 && !v.isReleased {
		c.subscribers.noteAbsence(v.key)
	}
	kept.Sources = 0
	delete(c.protections, v.key)
	if !v.client.CloseASAP {
		c.unprotected = true
		v.client.Wake()
	}
}

// GiveUp sends a session to the next primary without handing over its state, so that it recovers there from its last
// recovery point, as after a crash. Its output and its blocked command are dropped. GiveUp reports false if the session
// has no usable recovery point.
func GiveUp(cl *session.Client) bool {
	v := protectionOf(cl)
	if v == nil || !v.hasRecoveryPoint || cl.Kept.Exposed || cl.Executing {
		return false
	}
	v.drop()
	leave(v.all.Engine, cl, session.KeptLosing)
	cl.Held.Holds = nil
	return true
}
