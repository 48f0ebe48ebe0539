package core

import (
	"valkey/internal/bytequeue"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// replies passes a server's output on to the client, and bounds how much of it the session buffers.
type replies struct {
	session *Session
	// held buffers the replies that follow the last recovery point. The client must not see them yet: after a crash, the
	// next primary could answer the same requests differently.
	held bytequeue.Queue
	// charged is this session's share of Pool.surplus, the reply bytes that sessions buffer beyond their allowance.
	charged int
}

// deliver writes the replies up to the last recovery point to the client, and holds the later ones back. If those
// exceed the memory limits, it delivers everything, and the session cannot survive a crash until its next recovery
// point.
func (r *replies) deliver(replies []byte) {
	s := r.session
	all, provisional := r.held.Unread()+len(replies), s.frames.Provisional
	due := all
	if provisional <= uint64(all) && r.mayHold(int(provisional)) {
		due -= int(provisional)
	}
	due -= r.deliverHeld(due)
	if due > 0 {
		s.client.Write(replies[:due])
	}
	r.held.Push(&s.pool.blocks, replies[due:])
}

func (r *replies) mayHold(bytes int) bool {
	s := r.session
	return bytes <= heldAnywayMax || bytes <= s.carriedMax() && s.pool.surplus <= surplusMax
}

// deliverHeld writes up to limit bytes of held replies to the client, and returns how many it wrote.
func (r *replies) deliverHeld(limit int) (n int) {
	s := r.session
	for n < limit && r.held.Unread() > 0 {
		b := r.held.Peek()
		b = b[:min(len(b), limit-n)]
		s.client.Write(b)
		r.held.Advance(len(b))
		r.held.Retain(&s.pool.blocks, 0)
		n += len(b)
	}
	return n
}

// account updates the session's share of Pool.surplus.
// Replies withheld until their writes commit do not count against the flow-control window, so they can pile up beyond
// it. They stay in the total until the client's socket has taken them.
func (r *replies) account() {
	s := r.session
	if r.charged == 0 && r.held.Unread() == 0 {
		return
	}
	charge := max(r.held.Unread()+s.client.Unsent()-heldAnywayMax, 0)
	s.pool.surplus += charge - r.charged
	r.charged = charge
}

// window returns how many bytes of replies may be buffered for the client.
func (r *replies) window() int {
	s := r.session
	switch {
	case !s.loggedIn:
		return mux.InitialWindow
	case s.handOverWait.mustHoldReplies():
		return keep.CarriedMax
	case r.held.Unread() >= longReplyMin && s.client.Unsent() == 0:
		return max(s.carrier.window(), longReplyWindow)
	}
	return s.carrier.window()
}

// backlog returns how many buffered reply bytes count against the window. None count during a handshake, which must not
// wait for the client to read: the handshake may bring missed replies while the client is blocked on sending.
func (r *replies) backlog() int {
	s := r.session
	if s.phase == greeting {
		return 0
	}
	return s.client.Unsent()
}

// isBackedUp reports whether the client reads so slowly that flow control may be stalling the server.
func (r *replies) isBackedUp() bool { return r.session.client.Unsent() > r.window()/2 }
