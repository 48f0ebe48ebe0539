package core

import (
	"errors"
	"io"
	"net/netip"
	"time"

	"valkey/protocol/keep"
)

// Session is a client connection that survives a change of primary. The package comment lists its phases. It forwards
// traffic itself, and has a part for each other job.
//
// Every event handler updates the state and then calls advance, which derives what to send and what to wait for.
type Session struct {
	pool   *Pool
	index  int
	client Client
	// address is the remote address of the client.
	address netip.AddrPort
	entry   Entry
	// carrier connects the session to its server. It is nil unless the phase is greeting or live.
	carrier carrier
	// frames decodes the output of the server that last served the session. It keeps that server's latest progress report,
	// session state and recovery token.
	frames keep.Decoder

	requests       requests
	replies        replies
	recoveryPoints recoveryPoints
	exit           exit
	// search is nil unless the session is looking for a server.
	search *search
	// handOverWait is nil unless the session is live and waiting for a former primary to hand it over.
	handOverWait *handOverWait
	// busySince is when the client has last sent a request while it waited for nothing.
	busySince time.Duration
	// readAt is when its last request was read, or reading has resumed. finalWait is the time from then to the end of
	// its input.
	readAt, finalWait time.Duration
	// oldestWait is how much of a silence its oldest unanswered request had waited through at that end.
	oldestWait time.Duration
	// liveSince is when its present server has accepted the session.
	liveSince time.Duration

	phase phase
	// isStalled is set while the session is live, and its carrier is cut off or is being replaced for its silence.
	isStalled bool
	// paused is set while the client is not read because the request buffer is full.
	paused bool
	// pausedAt is when that has last begun.
	pausedAt time.Duration
	loggedIn bool
	// wasIdle says that all requests were answered (keep.Idle) at the last progress report before any hand-over. It
	// selects the queue in which the session waits to be moved to a new primary.
	wasIdle bool
	// isCounted is set once a server has accepted the session, which from then on counts in Sessions.
	isCounted bool
	// isTimed is set while the session is in Pool.timed.
	isTimed bool
	// waits caches waitsOutOutages once knowsIfItWaits is set.
	waits, knowsIfItWaits bool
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
	// advance sends the session's pending bytes, and accepts more replies from the server if the client keeps up.
	advance()
	// leave closes the carrier, which then makes no more calls to the session.
	leave()
	// release tells the server that it can drop its crash-recovery records of the session that the recovery token
	// identifies.
	release(keep.RecoveryToken)
	// distrust keeps new sessions off the multiplexed connection that this carrier uses, after a handshake on that
	// connection has timed out.
	distrust()
	// progress returns when the server last sent anything, and when it last made progress on a backlog of replies.
	progress() progressMeter
	// silence returns for how long pings or packets have had no answer.
	silence() time.Duration
	// hasAnsweredSpare reports whether the server answers another connection, which is to take this one's place.
	hasAnsweredSpare() bool
	// window returns the flow-control window for a logged-in client: how many bytes of replies may be buffered for it.
	window() int
}

// Serve implements Owner.
func (s *Session) Serve(readable bool) {
	if s.handOverWait != nil && !readable {
		s.handOverWait.stuckSince = 0
	}
	switch {
	case !readable || s.requests.ended:
	case s.wantsInput():
		s.readClient()
	default:
		s.paused, s.pausedAt = true, s.pool.Now
		if !s.forwards() && !s.isInShortStall() {
			s.client.WidenWindow()
		}
	}
	s.advance()
}

// forwards reports whether requests go to a server as they come.
func (s *Session) forwards() bool { return s.phase == live && s.handOverWait == nil && !s.isStalled }

// clientHasLeft reports whether the client has ended its input, even behind unread requests.
func (s *Session) clientHasLeft() bool {
	return s.requests.ended && !s.requests.isDismissed || s.client.HasHungUp()
}

// hasGivenUp reports whether the client has left after waiting for a reply, even if its end is yet to be read.
func (s *Session) hasGivenUp() bool {
	least := s.pool.Timeouts.GiveUp
	if s.requests.ended {
		return s.finalWait >= least
	}
	return s.readAt != 0 && !s.paused && s.pool.Now-s.readAt >= least && s.client.HasHungUp()
}

// wantsInput reports whether to read from the client. Not reading applies backpressure, as a busy server would.
func (s *Session) wantsInput() bool {
	limit := aheadMax
	switch {
	case !s.loggedIn || s.forwards() || s.pool.readAhead > readAheadMax:
	case s.isInShortStall():
		limit += max(s.carrier.window()-int(s.requests.sent-s.frames.Progress.Taken), 0)
	default:
		limit = DetachedAheadMax
	}
	return s.phase == closing || s.requests.Unread() < limit || s.handOverWait.mustHoldRequests()
}

func (s *Session) readClient() {
	limit := strangerMax
	if s.loggedIn {
		limit = ReadMax
	}
	b, err := s.client.Read(limit)
	switch {
	case err != nil:
		if !errors.Is(err, io.EOF) {
			s.client.Fail()
		}
		s.requests.ended = true // A client that closes only its sending side still gets its replies.
		s.finalWait = s.pool.Now - s.readAt
		if s.phase == live {
			s.oldestWait = s.waited(s.carrier.silence())
		}
	case len(b) > 0 && s.phase != closing:
		isFirst := s.requests.Unread() == 0
		if s.asksNothing(keep.Idle | keep.Listens) {
			s.busySince = s.pool.Now
		}
		switch {
		case IsQuit(b):
		case s.readAt == 0 && s.search != nil && s.search.isHeld: // It has lain unread while the client waited.
			s.readAt = s.search.waitsSince
		default:
			s.readAt = s.pool.Now
		}
		s.requests.mayEndInQuit = endsInQuit(b)
		s.requests.Push(&s.pool.blocks, b)
		if isFirst && s.search != nil && s.isCounted {
			s.search.hurry()
		}
	}
}

// hasUnsent reports whether appendNext would append any bytes.
func (s *Session) hasUnsent() bool {
	if s.phase == greeting {
		return len(s.search.unsent) > 0
	}
	return s.requests.sendable() > 0 && s.forwards()
}

// appendNext appends up to limit bytes for the server, and counts them as sent.
func (s *Session) appendNext(b []byte, limit int) []byte {
	switch {
	case !s.hasUnsent():
		return b
	case s.phase == greeting:
		return s.search.appendNext(b, limit)
	}
	return s.requests.send(&s.pool.blocks, b, limit, s.carriedMax())
}

// carriedMax returns how many bytes the session may buffer so that it can move to another server. The limit applies to
// requests and to replies separately.
func (s *Session) carriedMax() int {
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
func (s *Session) takeEnd() bool {
	due := s.requests.ended && !s.requests.endIsSent && s.forwards() && s.requests.Unread() == 0
	s.requests.endIsSent = s.requests.endIsSent || due
	return due
}

// receive handles bytes from the server. It may overwrite b.
func (s *Session) receive(b []byte) {
	if s.phase == greeting {
		b = s.search.takeAnswer(b)
	}
	if s.phase == live && len(b) > 0 {
		s.forward(b)
	}
	s.advance()
}

// forward decodes a piece of the server's framed output, passes its replies to the client, and acts on any progress
// report.
func (s *Session) forward(piece []byte) {
	token := s.frames.Token
	replies, err := s.frames.Decode(piece)
	if s.frames.Token != token {
		s.release(token)
	}
	s.replies.deliver(replies)
	if err != nil {
		s.exit.finish()
		return
	}
	s.followProgress()
}

func (s *Session) followProgress() {
	point := &s.frames.Progress
	if point.Taken > s.requests.sent {
		s.exit.finish()
		return
	}
	s.loggedIn = s.loggedIn || point.Flags.Has(keep.LoggedIn)
	s.requests.follow(&s.pool.blocks, point)
	if s.recoveryPoints.follow(&s.frames, s.pool.Now) {
		s.pool.keepTime(s)
	}
	if point.Flags.Has(keep.Moved) || s.frames.Lost {
		s.move()
	} else {
		s.wasIdle = point.Flags.Has(keep.Idle)
	}
}

// release tells the servers to drop their records of which requests have run (receipts) for the session identified by
// recovery token. A zero token is ignored.
func (s *Session) release(token keep.RecoveryToken) {
	if token != (keep.RecoveryToken{}) && s.carrier != nil {
		s.carrier.release(token)
	}
}

// isAtRest reports whether the server's last progress report shows that it has consumed every request sent, and has any
// of flags set.
func (s *Session) isAtRest(flags keep.Flags) bool {
	point := s.frames.Progress
	return point.Flags.Has(flags) && (s.phase != live || point.Taken == s.requests.sent)
}

// advance runs after every event. It sends what can be sent, ends the session if it is over, and updates what is
// watched on the client's socket.
func (s *Session) advance() {
	if s.phase < closing && s.exit.isOver() {
		s.exit.finish()
	}
	if s.carrier != nil {
		s.carrier.advance()
	}
	if s.phase == closing {
		s.exit.linger()
	}
	s.requests.account(s.pool)
	s.replies.account()
	if s.phase == closed {
		return
	}
	if s.client.HasFailed() {
		// The server may never consume the dead client's last requests.
		s.exit.closeWithin(max(s.pool.Timeouts.Wait, s.pool.Timeouts.Linger))
	}
	if s.paused && s.wantsInput() {
		s.paused = false
		s.readAt = s.pool.Now // The end of the input may have been unread all along.
	}
	s.client.Watch(!s.requests.ended && !s.paused)
}

// tick enforces the session's deadlines, and reports whether any is still pending.
func (s *Session) tick() bool {
	switch now := s.pool.Now; {
	case s.phase == closed:
		return false
	case s.exit.closesAt != 0 && now >= s.exit.closesAt:
		s.exit.close()
		return false
	case s.search != nil:
		s.search.tick()
	case s.handOverWait != nil:
		s.handOverWait.tick()
	}
	if s.exit.leavesAt != 0 && s.phase < closing {
		s.pool.drain.tick(s)
	}
	s.advance()
	return s.search != nil || s.handOverWait != nil || s.exit.closesAt != 0 ||
		s.exit.leavesAt != 0 || s.recoveryPoints.confirmAt != 0
}
