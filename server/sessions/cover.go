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

// cover implements session.Cover. This file has a session's receipts and the cover's end, and anchors.go its anchors.
type cover struct {
	all    *Coverage
	client *session.Client
	conn   *netloop.Conn
	ticket keep.Ticket
	key    receipts.Key
	trail  receipts.Trail

	written int64 // The effects of the last receipt end here.
	portrait
	anchoring

	former      receipts.Key  // The session has come by the receipts under this key. It is zero otherwise.
	stalledMs   clock.Instant // The session has been waiting since then, in the outage with the number outage.
	outage      uint32
	isAwaiting  bool // It is in Coverage.awaiting.
	isReleased  bool // Its front port has ended the session.
	wroteLately bool // It has had a receipt since the last Tend.
}

// strangerOutputMax is how much unconfirmed output is kept for a session that has not logged in.
const strangerOutputMax = 64 << 10

// guardedBytes is the size from which a receipt is made only if the process has room for it.
const guardedBytes = 64 << 10

// roomFactor is how many times a receipt's size the process must have room for. Its replicas mostly have as much, and
// one without room loses all receipts.
const roomFactor = 2

// noState is the state of a receipt from which the session cannot continue.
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
	case repeatable(cl.Block): // What it has done so far would do no harm if it were done again.
		v.written = cl.WriteOffset
		v.await(max(cl.WriteOffset, cl.Block.Mark))
	case !cl.Kept.Exposed:
		cl.Kept.Exposed = true
		v.write(noState)
	}
}

// write adds a receipt for the session's last request.
func (v *cover) write(state *receipts.State) {
	c, end := v.all, v.all.Engine.History.Offset()
	if n := v.trail.Unlogged(&v.client.W); n >= guardedBytes && !c.Engine.Memory.CanAllocate(n*roomFactor) {
		state = noState // The reply still reaches the client, unless the server dies first.
	}
	v.trail.Write(&c.message, &c.table, &v.client.W, v.client.Kept.RequestEnd, end, state)
	if c.message.IsLong() { // A later receipt would have it copied.
		c.Flush()
	}
	v.wroteLately = true
	v.await(end)
}

// await has the session's next anchor wait until an offset is committed.
func (v *cover) await(offset int64) {
	v.trail.Await(offset)
	if !v.isAwaiting && !v.all.isCommitted(offset) {
		v.isAwaiting = true
		v.all.awaiting = append(v.all.awaiting, v)
	}
}

// followCommit wakes the session if it has an anchor due, and reports whether it awaits a further commit.
func (v *cover) followCommit() bool {
	if offset, waits := v.trail.Due(); waits && v.all.isCommitted(offset) || v.owesCut {
		v.client.Wake()
	}
	v.isAwaiting = coverOf(v.client) == v && !v.all.isCommitted(v.trail.Mark())
	return v.isAwaiting
}

// hasUncommitted reports whether the session has caused or seen something that a member may lack.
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

// confirm takes what the front port has last confirmed.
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

// drop ends the cover of a session that will have no further effect here, or whose anchors no table accepts any more.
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

// GiveUp sends a session to the next primary without a hand-over, and reports false if it has no anchor to stand on.
// Its output and its waiting command are dropped.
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
