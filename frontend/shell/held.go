package shell

import (
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// sendReleased is Send for a client with held output: it hands over what stands before the first hold.
func (k *Conns) sendReleased(c *netloop.Conn, cl *session.Client) {
	held, w := &cl.Held, &cl.W
	at := held.Holds[0].From
	if at == 0 && held.Failed == nil {
		return
	}
	released := w.Split(at)
	if held.Failed != nil {
		released.Error(held.Failed.Error())
		k.Discard(c, cl)
		cl.CloseAfter = true
	} else {
		dropFront(w, held.Holds, at)
	}
	k.front.Replied(cl, released.Len())
	c.SendShared(released.Buf, released.Shared)
}

// dropFront takes n bytes off the front of a writer that has no shared part before them.
func dropFront(w *resp.Writer, holds []session.Hold, n int) {
	w.Buf = w.Buf[:copy(w.Buf, w.Buf[n:])]
	for i := range w.Shared {
		w.Shared[i].At -= n
	}
	for i := range holds {
		holds[i].From -= n
	}
}

// Discard forgets the output that a client has not handed over, and ends the use of the values in it.
func (k *Conns) Discard(c *netloop.Conn, cl *session.Client) {
	c.Discard(cl.W.Shared)
	cl.W.Buf, cl.W.Shared, cl.Held.Holds = nil, nil, nil
}

// closeAfterReplies closes a connection once its replies are sent. Held ones keep it open, but it executes no more.
func closeAfterReplies(c *netloop.Conn, cl *session.Client) {
	if cl.Holding() {
		c.Hold()
	} else {
		c.CloseAfterFlush()
	}
}
