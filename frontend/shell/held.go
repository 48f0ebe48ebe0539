package shell

import (
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// sendReleased is Send for a client whose output is partly withheld until it is committed. It queues only the output
// that precedes the first withheld reply.
func (k *Conns) sendReleased(c *netloop.Conn, cl *session.Client) {
	held, w := &cl.Held, &cl.W
	if cl.Draining() || len(held.Failed) == 0 && held.Holds[0].From == 0 {
		return
	}
	var released resp.Writer
	if cl.Holding() {
		at := held.Holds[0].From
		released = w.Split(at)
		dropFront(w, held.Holds, at)
	} else {
		released = *w
		w.Buf = nil
		w.Shared = nil
	}
	if failed := held.Failed; len(failed) > 0 {
		var dropped []resp.Shared
		released, dropped = replaceFailed(released, failed)
		c.Discard(dropped)
		held.Failed = nil
		if failed[len(failed)-1].To == session.OpenEnded {
			k.Discard(c, cl)
		}
	}
	k.front.Replied(cl, released.Len())
	k.announce(c, cl, &released, released.Len())
	if empty := c.SendShared(released.Buf, released.Shared); empty != nil {
		c.Recycle(empty)
	}
}

// replaceFailed copies w with ErrUncommitted in place of each reply that a hold in failed withholds. dropped lists the
// entries of w.Shared that belonged to those replies. The copy ends at the first hold that is session.OpenEnded.
func replaceFailed(w resp.Writer, failed []session.Hold) (out resp.Writer, dropped []resp.Shared) {
	out.Proto = w.Proto
	at, parts := 0, w.Shared
	keepUpTo := func(end, lastPartAt int) {
		for ; len(parts) > 0 && parts[0].At <= lastPartAt; parts = parts[1:] {
			part := parts[0]
			part.At += len(out.Buf) - at
			out.Share(part)
		}
		out.Buf = append(out.Buf, w.Buf[at:end]...)
	}
	for _, h := range failed {
		// A shared part exactly at From may be the message, such as a keyspace event, that this hold withholds, so it is
		// dropped.
		if h.To == session.OpenEnded {
			keepUpTo(h.From, h.From-1)
			out.Error(session.ErrUncommitted.Error())
			return out, append(dropped, parts...)
		}
		keepUpTo(h.From, h.From) // A shared part at either end of a reply is a separate message, and is kept.
		out.Error(session.ErrUncommitted.Error())
		for ; len(parts) > 0 && parts[0].At < h.To; parts = parts[1:] {
			dropped = append(dropped, parts[0])
		}
		at = h.To
	}
	keepUpTo(len(w.Buf), len(w.Buf))
	return out, dropped
}

// dropFront removes the first n bytes of w.Buf, and adjusts the offsets in w.Shared and in holds to match. No entry of
// w.Shared may lie before n.
func dropFront(w *resp.Writer, holds []session.Hold, n int) {
	w.Buf = w.Buf[:copy(w.Buf, w.Buf[n:])]
	for i := range w.Shared {
		w.Shared[i].At -= n
	}
	for i := range holds {
		h := &holds[i]
		h.From -= n
		if h.To != session.OpenEnded {
			h.To -= n
		}
	}
}

// Discard drops a client's output that is not yet queued for sending, and releases the shared values in it.
func (k *Conns) Discard(c *netloop.Conn, cl *session.Client) {
	if cl.Kept != nil {
		k.discardSpent(c, cl.Kept)
	}
	c.Discard(cl.W.Shared)
	cl.W.Buf = nil
	cl.W.Shared = nil
	cl.Held.Holds = nil
	cl.Held.Failed = nil
}

// follow makes a connection match its client's state: whether output is withheld, requests are suspended, or it must
// close.
func (k *Conns) follow(c *netloop.Conn, cl *session.Client) {
	c.Withhold(cl.Withholding())
	if cl.Kept != nil {
		c.PushBack(cl.HasLeft() || cl.Block != nil && cl.Block.Droppable)
	}
	switch {
	case cl.CloseASAP && cl.IsForsaken():
		c.Forsake()
	case cl.CloseASAP:
		if cl.ClosedForMemory {
			c.ResetOnClose()
		}
		c.CloseNow()
	case cl.CloseAfter:
		c.CloseAfterFlush()
	default:
		c.Hold(cl.Awaits())
	}
}
