package front

import (
	"errors"
	"io"
	"net/netip"
	"time"

	"valkey/frontend/keep"
	"valkey/frontend/mux"
	"valkey/internal/bytequeue"
)

// session is a client connection that survives a change of primary. The package comment lists its phases. This file
// forwards its traffic; anchor.go holds replies back, farewell.go and move.go leave a server, search.go and greeting.go
// reach the next one, and leaving.go ends the session.
//
// Every event handler updates the session's state and then calls settle, which derives what to send and what to wait
// for.
type session struct {
	loop   *loop
	client *wire
	// address is the remote address of the client.
	address netip.AddrPort
	entry   entry
	// carrier connects the session to its server. It is nil unless the phase is greeting or live.
	carrier carrier
	// frames decodes the output of the server that last served the session. It keeps that server's latest checkpoint
	// (progress report), session state and ticket (the secret needed to recover the session).
	frames keep.Decoder

	// requests buffers the client's input. Its unread bytes have yet to be sent. Its retained bytes were sent, and are
	// kept for the next server until a checkpoint shows that they are no longer needed.
	requests bytequeue.Queue
	// sent is the number of request bytes sent to the current server since the handshake. doubtful, struck and blockedEnd
	// count from the same origin.
	sent uint64
	// doubtful is the number of leading request bytes that were already sent to a lost server, which may have run them.
	doubtful uint64
	// struck is the number of leading request bytes that were outstanding when a server crashed, and may have caused the
	// crash.
	struck uint64
	// blockedEnd is the input offset at which a resent blocking command ends, if it is followed by requests that a lost
	// server may have run. Otherwise it is 0. See sendable.
	blockedEnd uint64

	anchoring

	phase phase
	// search is nil unless the session is looking for a server.
	search *search
	// farewell is nil unless the session is live and waiting for a former primary to hand it over.
	farewell *farewell
	// closesAt is the deadline for closing the client's socket, or 0 if there is none.
	closesAt time.Duration
	// leavesAt is the time from which the front port, while draining, may end the session. It is 0 if there is no drain.
	leavesAt time.Duration
	// ended is set once the client's input has ended.
	ended bool
	// isDismissed is set if a drain, and not the client, ended the input.
	isDismissed bool
	// endIsSent is set once the current server has been told that the client's input has ended.
	endIsSent bool
	// paused is set while the client is not read because the request buffer is full.
	paused   bool
	loggedIn bool
	// wasIdle says that all requests were answered (keep.Idle) at the last checkpoint before any hand-over. It selects the
	// queue in which the session waits to be moved to a new primary.
	wasIdle bool
	// isCounted is set once a server has accepted the session, which from then on counts in stats.sessions.
	isCounted bool
	// isTimed is set while the session is in loop.timed.
	isTimed bool
}

// phase is the state of a session. The package comment lists the transitions.
type phase uint8

const (
	resting  phase = iota // The session has no server, and retries at search.due.
	queued                // The session has no server, and waits for its turn in the mover's queue.
	greeting              // The session has a carrier, and the handshake is under way.
	live                  // The session forwards requests and replies.
	closing               // The client gets the replies that are left, and nothing more is forwarded.
	closed
)

// carrier connects a session to one server: it is a stream of a shared link, or a dedicated connection. It reports back
// by calling the session's receive, serverClosed and serverLost.
type carrier interface {
	// settle sends the session's pending bytes, and accepts more replies from the server if the client keeps up.
	settle()
	// leave closes the carrier, which then makes no more calls to the session.
	leave()
	// release tells the server that it can drop its crash-recovery records of the session that the ticket identifies.
	release(keep.Ticket)
	// distrust keeps new sessions off the multiplexed connection that this carrier uses, after a handshake on that
	// connection has timed out.
	distrust()
	// progress returns when the server last sent anything, and when it last made progress on a backlog of replies.
	progress() progressMeter
	// window returns the flow-control window for a logged-in client: how many bytes of replies may be buffered for it.
	window() int
}

// serve implements wireOwner.
func (s *session) serve(readable bool) {
	if s.farewell != nil && !readable {
		s.farewell.stuckSince = 0
	}
	switch {
	case !readable || s.ended:
	case s.wantsInput():
		s.readClient()
	default:
		s.paused = true
		if s.phase != live || s.farewell != nil {
			widenWindow(s.client.fd)
		}
	}
	s.settle()
}

// wantsInput reports whether to read from the client. Not reading applies backpressure, as a busy server would.
func (s *session) wantsInput() bool {
	limit := aheadMax
	if s.loggedIn && (s.search != nil || s.farewell != nil) && s.loop.readAhead <= readAheadMax {
		limit = detachedAheadMax
	}
	return s.phase == closing || s.requests.Unread() < limit || s.mustHoldRequests()
}

func (s *session) readClient() {
	limit := strangerMax
	if s.loggedIn {
		limit = readMax
	}
	b, err := s.client.read(limit)
	switch {
	case err != nil:
		if !errors.Is(err, io.EOF) {
			s.client.fail()
		}
		s.ended = true // A client that closes only its sending side still gets its replies.
	case len(b) > 0 && s.phase != closing:
		isFirst := s.requests.Unread() == 0
		s.requests.Push(&s.loop.blocks, b)
		if isFirst && s.search != nil && s.isCounted {
			s.hurry()
		}
	}
}

// hasHungUp reports whether the client has ended its input, even if unread requests precede that end.
func (s *session) hasHungUp() bool { return s.ended && !s.isDismissed || hasHungUp(s.client.fd) }

// hasUnsent reports whether appendNext would append any bytes.
func (s *session) hasUnsent() bool {
	if s.phase == greeting {
		return len(s.search.unsent) > 0
	}
	return s.sendable() > 0 && s.farewell == nil
}

// appendNext appends up to limit bytes for the server, and counts them as sent.
func (s *session) appendNext(b []byte, limit int) []byte {
	switch {
	case !s.hasUnsent():
		return b
	case s.phase == greeting:
		return s.search.appendNext(b, limit)
	}
	before := len(b)
	b = s.requests.AppendNext(b, min(limit, s.sendable()))
	s.sent += uint64(len(b) - before)
	// Beyond the limit the oldest bytes are dropped. The server has most likely consumed them, and the checkpoint that
	// says so may be stuck behind replies that the client has not read.
	s.requests.Retain(&s.loop.blocks, s.carriedMax())
	return b
}

// carriedMax returns how many bytes the session may buffer so that it can move to another server. The limit applies to
// requests and to replies separately.
func (s *session) carriedMax() int {
	switch {
	case s.frames.Raw:
		return 0
	case s.loggedIn:
		return keep.CarriedMax
	}
	return strangerMax
}

// takeEnd reports whether to tell the server now that the client's input has ended. It returns true once per server,
// after the last request has been sent.
func (s *session) takeEnd() bool {
	due := s.ended && !s.endIsSent && s.phase == live && s.farewell == nil && s.requests.Unread() == 0
	s.endIsSent = s.endIsSent || due
	return due
}

// window returns how many bytes of replies may be buffered for the client.
func (s *session) window() int {
	switch {
	case !s.loggedIn:
		return mux.InitialWindow
	case s.mustHoldReplies():
		return keep.CarriedMax
	}
	return s.carrier.window()
}

// backlog returns how many buffered reply bytes count against the window. None count during a handshake, which must not
// wait for the client to read: the handshake may bring missed replies while the client is blocked on sending.
func (s *session) backlog() int {
	if s.phase == greeting {
		return 0
	}
	return s.client.unsent.Unread()
}

// isBackedUp reports whether the client reads so slowly that flow control may be stalling the server.
func (s *session) isBackedUp() bool { return s.client.unsent.Unread() > s.window()/2 }

// receive handles bytes from the server. It may overwrite b.
func (s *session) receive(b []byte) {
	if s.phase == greeting {
		b = s.takeAnswer(b)
	}
	if s.phase == live && len(b) > 0 {
		s.forward(b)
	}
	s.settle()
}

// forward decodes a piece of the server's framed output, passes its replies to the client, and acts on any checkpoint.
func (s *session) forward(piece []byte) {
	ticket := s.frames.Ticket
	replies, err := s.frames.Decode(piece)
	if s.frames.Ticket != ticket {
		s.release(ticket)
	}
	s.deliver(replies)
	if err != nil {
		s.finish()
		return
	}
	s.followCheckpoint()
}

func (s *session) followCheckpoint() {
	point := &s.frames.Checkpoint
	if point.Taken > s.sent {
		s.finish()
		return
	}
	s.loggedIn = s.loggedIn || point.Flags.Has(keep.LoggedIn)
	s.requests.Retain(&s.loop.blocks, int(s.sent-point.Taken+point.Replay))
	// A command that blocks here most likely blocked on the lost server too, so no request is blamed for that crash.
	if point.Flags.Has(keep.Waits) {
		s.struck = 0
	} else if point.Taken >= s.blockedEnd {
		s.blockedEnd = 0
	}
	s.followAnchor()
	if point.Flags.Has(keep.Moved) || s.frames.Lost {
		s.move()
	} else {
		s.wasIdle = point.Flags.Has(keep.Idle)
	}
}

// settle runs after every event. It sends what can be sent, ends the session if it is over, and updates what epoll
// watches on the client's socket.
func (s *session) settle() {
	if s.phase < closing && s.isOver() {
		s.finish()
	}
	if s.carrier != nil {
		s.carrier.settle()
	}
	if s.phase == closing {
		s.linger()
	}
	s.account()
	if s.phase == closed {
		return
	}
	if s.client.failed {
		s.closeWithin(s.loop.dispatcher.port.options.Wait) // The server may never consume the dead client's last requests.
	}
	s.paused = s.paused && !s.wantsInput()
	s.client.watch(!s.ended && !s.paused)
}

// tick enforces the session's deadlines, and reports whether any is still pending.
func (s *session) tick() bool {
	switch now := s.loop.now; {
	case s.phase == closed:
		return false
	case s.closesAt != 0 && now >= s.closesAt:
		s.close()
		return false
	case s.search != nil:
		s.tickSearch()
	case s.farewell != nil:
		s.tickFarewell()
	}
	if s.leavesAt != 0 && s.phase < closing {
		s.tickDrain()
	}
	s.settle()
	return s.search != nil || s.farewell != nil || s.closesAt != 0 || s.leavesAt != 0 || s.confirmAt != 0
}
