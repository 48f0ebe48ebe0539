package shell

import (
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
)

// announce must be called before n bytes of output from w are sent. For a kept session (one that a proxy can move
// between primaries) it queues the header of a data frame. If the session has crash protection, it also passes the
// output to its Protection.
func (k *Conns) announce(c *netloop.Conn, cl *session.Client, w *resp.Writer, n int) {
	if cl.CrashProtected() {
		cl.Kept.Protection.Send(w)
	}
	if cl.Kept != nil && n > 0 {
		k.frames = c.Send(keep.AppendHeader(k.frames, keep.KindData, n))
	}
}

// gatheredMax is the longest output of a kept session that is copied into one buffer with its frames, instead of being
// queued separately.
const gatheredMax = 1 << 10

// sendKept is Send for a kept session (one that a proxy can move between primaries) at the end of its batch. It follows
// the replies with a progress report, which tells the proxy how much input has been handled.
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
		if kept.Protection != nil {
			kept.Protection.Send(&cl.W)
		}
		k.frames, cl.W.Buf = keep.AppendFrame(k.frames, keep.KindData, cl.W.Buf), cl.W.Buf[:0]
		k.front.Replied(cl, n)
	default:
		k.Send(c, cl)
	}
	switch taken, exact := c.Taken(); {
	case cl.Replica != nil:
		// The client has become a replica. The replication stream bypasses this code, so tell the proxy that unframed bytes
		// follow.
		if kept.Protection != nil {
			kept.Protection.End()
			k.discardSpent(c, kept)
		}
		k.frames, cl.Kept = keep.AppendHeader(k.frames, keep.KindRaw, 0), nil
	case exact:
		k.frames = k.front.AppendProgress(k.frames, cl, taken)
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
