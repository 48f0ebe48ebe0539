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

// session is a client whose connection outlasts its servers. This file has its traffic, anchor.go the replies that
// it holds back, farewell.go and move.go its way from a server, search.go and greeting.go its way to the next, and
// leaving.go its end.
//
// Every event changes the session's state and ends in settle, which derives what it sends and waits for.
type session struct {
	loop    *loop
	client  *wire
	address netip.AddrPort // This is the client's.
	entry   entry
	carrier carrier      // It is nil unless the phase is greeting or live.
	frames  keep.Decoder // These have come from the server on which the session was last live.

	// The unread requests have yet to be sent. The retained ones are the last of those that were sent and not taken.
	requests   bytequeue.Queue
	sent       uint64 // The present server has been sent so many bytes since the handshake.
	doubtful   uint64 // A lost server has been sent so many of the first of those bytes.
	struck     uint64 // It may have died of so many.
	blockedEnd uint64 // Unless it is 0, a command that is blocked ends at this byte, and doubtful requests follow.

	anchoring

	phase       phase
	search      *search // It is nil unless the session is looking for a server.
	farewell    *farewell
	heardAt     time.Duration // The client last sent something then.
	closesAt    time.Duration // The client's socket is closed then at the latest. With 0 there is no such time.
	leavesAt    time.Duration // A drain ends the session from then on. It is 0 without one.
	ending      mux.Ending
	ended       bool // The client's input has ended.
	isDismissed bool // A drain has ended the input, and not the client.
	endIsSent   bool
	paused      bool // The client is not read, because its requests have nowhere to go.
	loggedIn    bool
	wasIdle     bool // The last checkpoint before any hand-over has said so.
	isCounted   bool // A server has accepted the session, so it counts in stats.sessions.
	isTimed     bool // It is in loop.timed.
}

type phase uint8

const (
	resting  phase = iota // The session has no server, and tries again at a time.
	queued                // It has no server, and waits for its turn.
	greeting              // It has a carrier, and the handshake is under way.
	live
	closing // The client gets the replies that are left, and nothing more is forwarded.
	closed
)

// carrier is a session's way to one server: a stream of a link, or a connection of its own. It reports to the session's
// receive, serverClosed and serverLost.
type carrier interface {
	// settle sends what the session has, and takes more from the server if the client keeps up.
	settle()
	// leave ends the carrier, which reports nothing more.
	leave()
	// release tells the server that a ticket is of no more use.
	release(keep.Ticket)
	// distrust keeps further sessions from taking the same way.
	distrust()
	// progress says when the server was last seen to send anything, and to work off a backlog.
	progress() progressMeter
	// window is how many bytes of replies may wait for a client that has logged in.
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
	}
	s.settle()
}

// wantsInput reports whether the client may be read. A client that is not slows down, as it would for a busy server.
func (s *session) wantsInput() bool {
	return s.phase == closing || s.requests.Unread() < aheadMax || s.mustHoldRequests()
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
		s.endInput()
	case len(b) > 0 && s.phase != closing:
		isFirst := s.requests.Unread() == 0
		s.requests.Push(&s.loop.blocks, b)
		s.heardAt = s.loop.now
		if isFirst && s.search != nil && s.isCounted {
			s.hurry()
		}
	}
}

// endInput notes that the client sends no more. One that closes only its sending side still gets its replies.
func (s *session) endInput() {
	s.ended = true
	if s.loop.now-s.heardAt > silenceMax {
		s.ending = mux.GivenUp
	}
}

// hasUnsent reports whether appendNext has something.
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
	// The oldest bytes go, since they are the most likely to be taken: their checkpoint may wait behind unread replies.
	s.requests.Retain(&s.loop.blocks, s.carriedMax())
	return b
}

// carriedMax is how many bytes the session may hold for the sake of a move, in each direction.
func (s *session) carriedMax() int {
	switch {
	case s.frames.Raw:
		return 0
	case s.loggedIn:
		return keep.CarriedMax
	}
	return strangerMax
}

// takeEnd reports, once for each server, that the client's last request has been sent.
func (s *session) takeEnd() bool {
	due := s.ended && !s.endIsSent && s.phase == live && s.farewell == nil && s.requests.Unread() == 0
	s.endIsSent = s.endIsSent || due
	return due
}

// window is how many bytes of replies may wait for the client.
func (s *session) window() int {
	switch {
	case !s.loggedIn:
		return mux.InitialWindow
	case s.mustHoldReplies():
		return keep.CarriedMax
	}
	return s.carrier.window()
}

// backlog is how many bytes of replies count against the window. A handshake does not wait for the client to read: it
// may bring missing replies, and the client may be waiting to send.
func (s *session) backlog() int {
	if s.phase == greeting {
		return 0
	}
	return s.client.unsent.Unread()
}

// isBackedUp reports whether the server may have to wait, because the client does not read.
func (s *session) isBackedUp() bool { return s.client.unsent.Unread() > s.window()/2 }

// receive takes bytes from the server, and may overwrite them.
func (s *session) receive(b []byte) {
	if s.phase == greeting {
		b = s.takeAnswer(b)
	}
	if s.phase == live && len(b) > 0 {
		s.forward(b)
	}
	s.settle()
}

// forward passes the replies in a piece of the server's frames on.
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
	if point.Flags.Has(keep.Waits) { // The command has most likely blocked on the lost server too.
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

// settle has the session send what it can, and wait for what it needs.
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
		s.closeWithin(s.loop.dispatcher.port.options.Wait) // Its last requests may never be taken.
	}
	s.paused = s.paused && !s.wantsInput()
	s.client.watch(!s.ended && !s.paused)
}

// tick lets the session look at the clock, and reports whether it has to again.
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
