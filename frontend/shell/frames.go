package shell

import (
	"valkey/frontend/keep"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
)

// announce precedes n bytes of a client's output. A kept session gets them as a frame.
func (k *Conns) announce(c *netloop.Conn, cl *session.Client, n int) {
	if cl.Kept != nil && n > 0 {
		k.frames = c.Send(keep.AppendHeader(k.frames, keep.KindData, n))
	}
}

// gatheredMax is the longest output of a kept session that is copied between its frames, and queued with them.
const gatheredMax = 1 << 10

// sendKept is Send at the end of a kept session's part in a round. A checkpoint follows the replies.
func (k *Conns) sendKept(c *netloop.Conn, cl *session.Client) {
	n := cl.W.Len()
	if n > 0 && n <= gatheredMax && len(cl.W.Shared) == 0 && cl.Kept.Phase != session.KeptResuming && !cl.Withholding() {
		k.frames, cl.W.Buf = keep.AppendFrame(k.frames, keep.KindData, cl.W.Buf), cl.W.Buf[:0]
		k.front.Replied(cl, n)
	} else {
		k.Send(c, cl)
	}
	switch taken, exact := c.Taken(); {
	case cl.Replica != nil: // Its stream goes to the socket without passing here.
		k.frames, cl.Kept = keep.AppendHeader(k.frames, keep.KindRaw, 0), nil
	case exact:
		k.frames = k.front.AppendCheckpoint(k.frames, cl, taken)
	case cl.HasLeft():
		cl.CloseAfter = true
	}
	k.frames = c.Send(k.frames)
}
