package sessions

import (
	"slices"

	"valkey/frontend/keep"
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/sessions/receipts"
)

// cover lets one session survive a crash of the primary, and implements session.Cover. It sends the replicas receipts
// (records of which requests have run), and sends the front port anchors (checkpoints to resume from). This file has
// the receipts and the end of the protection; anchors.go has the anchors.
type cover struct {
	all    *Coverage
	client *session.Client
	conn   *netloop.Conn
	ticket keep.Ticket
	key    receipts.Key
	trail  receipts.Trail

	// written is the replication offset at which the session's last recorded write ends. A client that gets past it needs
	// a new receipt.
	written int64
	portrait
	anchoring

	// former identifies the previous primary's receipts (records of which requests have run) from which this session was
	// recovered after a crash. It is zero if the session was not recovered.
	former receipts.Key
	// stalledMs is when the session began to wait for the primary to serve again. It is valid for the outage whose number
	// is in the field outage.
	stalledMs clock.Instant
	outage    uint32
	// isAwaiting is true while the cover is in Coverage.awaiting.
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

func coverOf(cl *session.Client) *cover {
	if !cl.Covered() {
		return nil
	}
	return cl.Kept.Cover.(*cover)
}

// cover starts crash protection for a live session, so that it can continue on the next primary.
func (c *Coverage) cover(cl *session.Client) *cover {
	v := &cover{all: c, client: cl, conn: cl.Link.(*netloop.Conn), ticket: newTicket(), written: cl.WriteOffset}
	v.key = keyOf(v.ticket)
	v.trail = receipts.NewTrail(v.key, 0)
	v.mayDescribeMany = true
	c.covers[v.key], cl.Kept.Cover = v, v
	return v
}

// Finished implements session.Cover.
func (v *cover) Finished() {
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
func (v *cover) write(state *receipts.State) {
	c, end := v.all, v.all.Engine.History.Offset()
	if n := v.trail.Unlogged(&v.client.W); n >= guardedBytes && !c.Engine.Memory.CanAllocate(n*roomFactor) {
		// The receipt sent to replicas omits the reply, which still reaches the client unless the server dies first.
		state = noState
	}
	v.trail.Write(&c.message, &c.table, &v.client.W, v.client.Kept.RequestEnd, end, state)
	if c.message.IsLong() { // Send a long message to the replicas now, since appending to it would copy it.
		c.Flush()
	}
	v.wroteLately = true
	v.await(end)
}

// await makes the session's next checkpoint (anchor) wait until offset is committed, before it is sent to the front
// port.
func (v *cover) await(offset int64) {
	v.trail.Await(offset)
	if !v.isAwaiting && !v.all.isCommitted(offset) {
		v.isAwaiting = true
		v.all.awaiting = append(v.all.awaiting, v)
	}
}

// followCommit is called when the committed offset has advanced. It wakes the session if a checkpoint (anchor) can now
// be sent to its front port, and reports whether the session still waits for a later offset.
func (v *cover) followCommit() bool {
	if offset, waits := v.trail.Due(); waits && v.all.isCommitted(offset) || v.owesCut {
		v.client.Wake()
	}
	v.isAwaiting = coverOf(v.client) == v && !v.all.isCommitted(v.trail.Mark())
	return v.isAwaiting
}

// hasUncommitted reports whether the session has written or read something that an in-sync replica may lack.
func (v *cover) hasUncommitted() bool {
	isHeld := func(h session.Hold) bool { return !v.all.isCommitted(h.Mark) }
	return !v.all.isCommitted(v.trail.Mark()) || slices.ContainsFunc(v.client.Held.Holds, isHeld)
}

// Send implements session.Cover.
func (v *cover) Send(w *resp.Writer) {
	limit := uint64(keep.CarriedMax)
	if v.all.Engine.Front.MustAuthenticate(v.client) {
		limit = strangerOutputMax
	}
	v.confirm()
	v.trail.Send(w, limit)
}

// confirm tells v.trail how many of the session's checkpoints (anchors) the front port has confirmed.
func (v *cover) confirm() { v.trail.Confirm(v.conn.Confirmed() - v.client.Kept.Anchors) }

// Tend implements session.Cover.
func (v *cover) Tend() {
	v.confirm()
	if !v.wroteLately && v.trail.IsSettled() && v.all.isLeading() {
		v.trail.Forget(&v.all.message)
	}
	v.wroteLately, v.mayDescribeMany = false, true
	v.trail.Trim()
	v.owesCut = v.owesCut || v.needsNewAnchor()
	if v.owesCut || v.trail.HasSpent() {
		v.client.Wake()
	}
}

// End implements session.Cover.
func (v *cover) End() {
	if v.all.isLeading() {
		v.write(noState)
	}
	v.drop()
}

// drop ends the session's crash protection without a final receipt (a record of which requests have run). That is safe
// only if the session will write nothing more here, or if no server would still resume it from one of its checkpoints
// (anchors).
func (v *cover) drop() {
	c, kept := v.all, v.client.Kept
	if v.isReleased && c.isLeading() {
		v.trail.Forget(&c.message)
	}
	v.trail.Close()
	v.trail.DropCuts()
	kept.Spent = append(kept.Spent, v.trail.TakeSpent()...)
	kept.Cover, kept.Anchors = nil, kept.Anchors+v.trail.Anchors()
	kept.Exposed = false
	delete(c.covers, v.key)
	if !v.client.CloseASAP {
		c.uncovered = true
		v.client.Wake()
	}
}

// GiveUp sends a session to the next primary without handing over its state, so that it recovers there from its last
// checkpoint (anchor), as after a crash. Its output and its blocked command are dropped. GiveUp reports false if the
// session has no usable checkpoint.
func GiveUp(cl *session.Client) bool {
	v := coverOf(cl)
	if v == nil || !v.isAnchored || cl.Kept.Exposed || cl.Executing {
		return false
	}
	v.drop()
	leave(v.all.Engine, cl, session.KeptLosing)
	cl.Held.Holds = nil
	return true
}
