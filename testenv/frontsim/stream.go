package frontsim

import "valkey/protocol/mux"

// stream is a server's end of one session's bytes on a link.
type stream struct {
	flow mux.Stream
	link *serverLink
	// home is zero until the stream has migrated.
	home          mux.Home
	input, output []byte
	// hasEnded means that no more input will come, and isLost that no output is wanted either.
	hasEnded, isLost bool
	// isClosing means that the stream is closed once its output has left.
	isClosing, isClosed bool
}

func (s *stream) hasMigrated() bool { return s.home != mux.Home{} }

func (c *session) receive(b []byte) error {
	switch {
	case c.hasEnded && c.flow.IsRecalled():
		return nil
	case c.hasEnded:
		return mux.ErrFrame
	}
	if err := c.flow.Receive(len(b)); err != nil {
		return err
	}
	if !c.flow.Hold(&c.link.responder, b) {
		c.deliver(b)
	}
	return nil
}

// releaseHeld delivers what has arrived while the link was cut off, unless that still lasts.
func (c *session) releaseHeld() {
	b, hasEnded := c.flow.Release(&c.link.responder)
	if len(b) > 0 {
		c.deliver(b)
	}
	if hasEnded {
		c.end()
	}
}

func (c *session) deliver(b []byte) {
	c.input, c.activeAt = append(c.input, b...), c.server.w.Now
	c.link.outbox.Replenish(&c.flow, 0, mux.WindowFor(0))
	c.queue()
}

func (c *session) end() {
	c.hasEnded = true
	c.queue()
}

func (c *session) lose() {
	c.flow.DropHeld()
	c.isLost = true
	c.end()
}

func (c *session) send(b []byte) {
	if c.isLost || c.isClosed {
		return
	}
	c.output = append(c.output, b...)
	c.account(len(b))
	c.link.outbox.Schedule(&c.flow, len(c.output))
}

// AppendNext implements mux.Source.
func (c *session) AppendNext(b []byte, limit int) []byte {
	n := min(limit, len(c.output))
	c.account(-n)
	return append(b, shift(&c.output, n)...)
}

// Served implements mux.Source.
func (c *session) Served() {
	if c.isClosing && len(c.output) == 0 {
		c.close()
	}
}

// closeAfterOutput lets the session run nothing more.
func (c *session) closeAfterOutput() {
	c.isClosing = true
	c.Served()
}

func (c *session) close() {
	if c.isClosed {
		return
	}
	s := c.server
	c.isClosing, c.isClosed = true, true
	c.link.outbox.Close(&c.flow)
	c.link.detach(c)
	c.leaveSeat()
	c.output = nil
	delete(s.migrated, c.home)
	delete(s.byKey, c.key)
}
