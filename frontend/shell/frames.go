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

// checkpoint ends a kept session's part in a round.
func (k *Conns) checkpoint(c *netloop.Conn, cl *session.Client) {
	switch taken, exact := c.Taken(); {
	case cl.Replica != nil: // Its stream goes to the socket without passing here.
		k.frames, cl.Kept = c.Send(keep.AppendHeader(k.frames, keep.KindRaw, 0)), nil
	case exact:
		k.frames = c.Send(k.front.AppendCheckpoint(k.frames, cl, taken))
	case cl.HasLeft():
		cl.CloseAfter = true
	}
}
