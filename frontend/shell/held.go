package shell

import (
	"valkey/frontend/netloop"
	"valkey/frontend/netloop/flow"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// sendReleased is Send for a client with withheld output: it queues what stands before the first hold.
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

// replaceFailed copies output with an error in place of each failed reply, and returns the shared parts of those
// replies as dropped. The copy ends at a hold that is open-ended.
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
		if h.To == session.OpenEnded { // a part at From may be the event that it covers
			keepUpTo(h.From, h.From-1)
			out.Error(session.ErrUncommitted.Error())
			return out, append(dropped, parts...)
		}
		keepUpTo(h.From, h.From) // a part at either end of a reply is a message
		out.Error(session.ErrUncommitted.Error())
		for ; len(parts) > 0 && parts[0].At < h.To; parts = parts[1:] {
			dropped = append(dropped, parts[0])
		}
		at = h.To
	}
	keepUpTo(len(w.Buf), len(w.Buf))
	return out, dropped
}

// dropFront takes n bytes off the front of a writer that has no shared part before them.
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

// Discard forgets the output that is not queued for sending yet, and ends the use of the values in it.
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

// follow lets a connection's flow follow the state of its client.
func (k *Conns) follow(c *netloop.Conn, cl *session.Client) {
	c.Withhold(cl.Withholding())
	if cl.Kept != nil {
		c.PushBack(cl.HasLeft() || cl.Awaits() == flow.ForPause)
	}
	switch {
	case cl.CloseASAP:
		c.CloseNow()
	case cl.CloseAfter:
		c.CloseAfterFlush()
	default:
		c.Hold(k.holdOf(cl))
	}
}

// holdOf returns the reason for which a client's connection is held. Clients that send and leave would use up
// maxclients during a long pause, and lock the operator out. So from half of it on, a pause keeps none of them.
func (k *Conns) holdOf(cl *session.Client) flow.Hold {
	why := cl.Awaits()
	if why == flow.ForPause && int64(k.front.Clients.Len()) > k.front.Config.Maxclients/2 {
		return flow.ForClient
	}
	return why
}
