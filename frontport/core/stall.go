package core

import (
	"time"

	"valkey/protocol/keep"
)

// This file has what a live session does while its server cannot be reached. The server still has the session, which is
// stalled: further requests stay here, so that a failover finds them in no doubt.

// endure is called a few times a second while the session's carrier has been silent for outageMin or longer. isCutOff
// says that packets are lost. Otherwise the server may only be busy.
func (s *Session) endure(silence time.Duration, isCutOff bool) {
	if s.phase != live {
		return
	}
	s.isStalled = s.isStalled || isCutOff
	if s.isStalled && s.paused && s.client.HasHungUp() { // The end of its input is behind unread requests.
		s.exit.finish()
	} else if limit := s.stallLimit(); s.isStalled && limit != 0 && s.waited(silence) >= limit {
		s.replies.held.Clear(&s.pool.blocks)
		s.exit.abandon(ErrNoPrimary(s.pool.name, limit, errUnreachable.Error()))
	}
	s.advance()
}

// waited returns how much of a silence the client has spent waiting.
func (s *Session) waited(silence time.Duration) time.Duration {
	return min(silence, s.pool.Now-s.busySince)
}

// stallLimit returns how long the client may wait, or 0 if there is no limit. Even a request that is held here waits as
// it would on a TCP connection, since some workers exit when theirs is closed.
func (s *Session) stallLimit() time.Duration {
	t := &s.pool.Timeouts
	switch caches := s.frames.Progress.Flags.Has(keep.Caches); {
	case !caches && s.requests.Unread() == 0 && s.isAtRest(keep.Idle|keep.Listens):
		return 0
	case !caches:
		return t.OutcomeWait
	case s.isRecoverable():
		return t.ProtectedWait
	}
	return t.Wait
}

// dropIfAbandoned ends the session if its client has left requests behind that have not run. It may have timed out, and
// be repeating them elsewhere.
func (s *Session) dropIfAbandoned() {
	hasRequests := s.phase != live || s.requests.Unread() > 0 || s.frames.Progress.Taken != s.requests.sent
	if hasRequests && s.clientHasLeft() {
		s.exit.finish()
		s.advance()
	}
}
