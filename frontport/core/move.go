package core

import (
	"io"

	"valkey/protocol/keep"
)

// reroute reacts to a change of primary. A session without a server starts over with the new primary, and a live one
// begins to wait for its old server to hand it over.
func (s *Session) reroute() {
	switch {
	case s.search != nil:
		s.search.restart()
	case s.phase == live && s.handOverWait == nil:
		s.handOverWait = &handOverWait{session: s, began: s.pool.Now}
		s.handOverWait.begin()
		if a := s.adaptation(); a != nil {
			a.rerouted()
		}
	}
	s.advance()
}

// serverClosed is called by the carrier when the server has deliberately closed this session.
func (s *Session) serverClosed() {
	if s.phase == greeting {
		s.serverLost(io.EOF)
		return
	}
	s.exit.finish()
	s.advance()
}

// serverLost is called by the carrier when its connection to the server has failed.
func (s *Session) serverLost(why error) {
	if s.phase == greeting {
		s.search.fail(why)
	} else {
		s.move()
	}
	s.advance()
}

// isRecoverable reports whether the session could survive a crash of the primary now: every request up to its last
// progress report is answered and committed, and the client has seen no later reply.
func (s *Session) isRecoverable() bool {
	return s.frames.Progress.Flags.Has(keep.CrashProtected) && s.frames.Provisional == uint64(s.replies.held.Unread())
}

// move detaches a live session from its server, and starts the search for the next primary. That is possible if the
// server handed the session over, or if the session is idle or has a recovery point. Any other session ends.
func (s *Session) move() {
	point, isStale := s.frames.Progress, s.handOverWait != nil
	untaken, handedOver := s.requests.sent-point.Taken, point.Flags.Has(keep.Moved)
	// An adapter describes a session only as it hands it over.
	isIdle, isRecoverable := point.Flags.Has(keep.Idle) && untaken == 0 && s.adaptation() == nil, s.isRecoverable()
	switch {
	case s.requests.endIsSent && !handedOver && (!isRecoverable || !s.requests.isDismissed):
		s.exit.finish()
		return
	case untaken+point.Replay > uint64(s.requests.Retained()) || !handedOver && !isIdle && !isRecoverable:
		s.exit.lose()
		return
	}
	waitsSince := max(s.pool.Now-s.stalledFor(), 1)
	if handedOver { // The way has come back, and the sentinels' news may be just behind.
		waitsSince = s.pool.Now
	}
	s.leaveServer()
	s.phase, s.search = resting, &search{session: s, pause: DialPause, isHeld: true}
	s.recoveryPoints.confirmAt = 0
	if isRecoverable {
		s.search.recovery = &recovery{question: *keep.RecoveryOf(&s.frames)}
		s.search.recovery.question.Idle = isIdle
	}
	s.requests.rewind(&s.pool.blocks, &s.frames, s.search.recovery)
	s.pool.shell.Count(Detached, 1)
	if !isIdle || point.Flags.Has(keep.Caches) || s.search.isUrgent() {
		s.search.waitsSince = waitsSince
	}
	// If the server gave the session up while it is still listed as the primary, the sentinels are about to name its
	// successor.
	if (handedOver || s.frames.Lost) && !isStale {
		s.search.due = s.pool.Now + s.pool.Timeouts.Retry
		s.pool.keepTime(s)
	} else {
		s.search.seek()
	}
}

// leaveServer closes the carrier, and discards the replies that no recovery point has followed.
func (s *Session) leaveServer() {
	if s.carrier != nil {
		s.carrier.leave()
	}
	s.carrier, s.handOverWait = nil, nil
	s.isStalled = false
	s.replies.held.Clear(&s.pool.blocks)
}

// recovery is what a session needs to resume on another server after a crash, from its last recovery point.
type recovery struct {
	question keep.Recovery
	// replay holds the requests of the transaction that was open at the recovery point. They are sent after the session's
	// state, to complete that state.
	replay []byte
	// outstanding is the number of leading request bytes that the lost server may have been running.
	outstanding uint64
}
