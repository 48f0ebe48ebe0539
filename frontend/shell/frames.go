package shell

import (
	"valkey/frontend/keep"
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// announce must precede the sending of n bytes of output from w. For a kept session it queues the header of a data
// frame, and shows the output to the session's Cover.
func (k *Conns) announce(c *netloop.Conn, cl *session.Client, w *resp.Writer, n int) {
	if cl.Covered() {
		cl.Kept.Cover.Send(w)
	}
	if cl.Kept != nil && n > 0 {
		k.frames = c.Send(keep.AppendHeader(k.frames, keep.KindData, n))
	}
}

// gatheredMax is the longest output of a kept session that is copied into one buffer with its frames, instead of being
// queued separately.
const gatheredMax = 1 << 10

// sendKept is Send for a kept session at the end of its batch. It follows the replies with a checkpoint.
func (k *Conns) sendKept(c *netloop.Conn, cl *session.Client) {
	kept := cl.Kept
	if kept.Arrival != nil {
		kept.Arrival.Continue()
	}
	k.discardSpent(c, kept)
	switch n := cl.W.Len(); {
	case kept.Phase == session.KeptLosing:
		k.Discard(c, cl)
		k.frames, kept.Phase = keep.AppendHeader(k.frames, keep.KindLost, 0), session.KeptLeft
	case n > 0 && n <= gatheredMax && len(cl.W.Shared) == 0 && kept.Phase != session.KeptResuming && !cl.Withholding():
		if kept.Cover != nil {
			kept.Cover.Send(&cl.W)
		}
		k.frames, cl.W.Buf = keep.AppendFrame(k.frames, keep.KindData, cl.W.Buf), cl.W.Buf[:0]
		k.front.Replied(cl, n)
	default:
		k.Send(c, cl)
	}
	switch taken, exact := c.Taken(); {
	case cl.Replica != nil:
		// The client has become a replica. Its stream bypasses this code, so framing must end.
		if kept.Cover != nil {
			kept.Cover.End()
			k.discardSpent(c, kept)
		}
		k.frames, cl.Kept = keep.AppendHeader(k.frames, keep.KindRaw, 0), nil
	case exact:
		k.frames = k.front.AppendCheckpoint(k.frames, cl, taken)
	case cl.HasLeft():
		cl.CloseAfter = true
	}
	k.frames = c.Send(k.frames)
}

func (k *Conns) discardSpent(c *netloop.Conn, kept *session.Kept) {
	if kept.Spent != nil {
		c.Discard(kept.Spent)
		kept.Spent = nil
	}
}
