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

// cover makes the receipts and anchors of one session, so that it can survive a crash of the primary. It implements
// session.Cover. This file has the receipts and the end of a cover, and anchors.go has the anchors.
type cover struct {
	all    *Coverage
	client *session.Client
	conn   *netloop.Conn
	ticket keep.Ticket
	key    receipts.Key
	trail  receipts.Trail

	// written is the replication offset at which the effects of the last receipt end.
	written int64
	portrait
	anchoring

	// former is the key of the receipts by which this session was recovered, or zero if it was not.
	former receipts.Key
	// stalledMs is when the session began to wait, during the outage whose number is in outage.
	stalledMs clock.Instant
	outage    uint32
	// isAwaiting is true while the cover is in Coverage.awaiting.
	isAwaiting bool
	// isReleased is true once the front port has ended the session, and so needs none of its receipts.
	isReleased bool
	// wroteLately is true if the session has had a receipt since the last Tend.
	wroteLately bool
}

// strangerOutputMax is how much unconfirmed output is kept for a session that has not logged in.
const strangerOutputMax = 64 << 10

// guardedBytes is the size of output from which a receipt includes it only if the process has the memory.
const guardedBytes = 64 << 10

// roomFactor is how many times a large receipt's size must be free in memory. The margin is for the replicas, which
// usually have as much memory, and lose all their receipts if they run out.
const roomFactor = 2

// noState is the state in a receipt that says that the session cannot continue on another server.
var noState = new(receipts.State)

func coverOf(cl *session.Client) *cover {
	if !cl.Covered() {
		return nil
	}
	return cl.Kept.Cover.(*cover)
}

// cover begins to cover a live session.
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

// write adds a receipt for the session's last request to the batch's message.
func (v *cover) write(state *receipts.State) {
	c, end := v.all, v.all.Engine.History.Offset()
	if n := v.trail.Unlogged(&v.client.W); n >= guardedBytes && !c.Engine.Memory.CanAllocate(n*roomFactor) {
		state = noState // The receipt omits the reply, which still reaches the client unless the server dies first.
	}
	v.trail.Write(&c.message, &c.table, &v.client.W, v.client.Kept.RequestEnd, end, state)
	if c.message.IsLong() { // Send a long message now, since appending another receipt would copy it.
		c.Flush()
	}
	v.wroteLately = true
	v.await(end)
}

// await makes the session's next anchor wait until offset is committed.
func (v *cover) await(offset int64) {
	v.trail.Await(offset)
	if !v.isAwaiting && !v.all.isCommitted(offset) {
		v.isAwaiting = true
		v.all.awaiting = append(v.all.awaiting, v)
	}
}

// followCommit is called when the committed offset has advanced. It wakes the session if an anchor is due, and reports
// whether the session still waits for a later offset.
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

// confirm tells the trail how many of its anchors the front port has confirmed.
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

// drop removes the cover without writing a final receipt. That is safe only if the session will write nothing more
// here, or if no table accepts its anchors any more.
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

// GiveUp sends a session to the next primary without a hand-over, so that it recovers there from its last anchor. Its
// output and its blocked command are dropped. GiveUp reports false if the session has no usable anchor.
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
