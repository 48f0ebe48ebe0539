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
	if s.phase == greeting && isCutOff {
		s.search.wasDelayed = true
	}
	if s.phase != live {
		return
	}
	s.isStalled = s.isStalled || isCutOff
	unserved := min(silence-s.pool.watcher.stall, s.pool.Now-s.liveSince) // A frozen front port could hear nothing.
	// The end of its input may be behind unread requests.
	if s.isStalled && s.paused && silence >= s.pool.Timeouts.Linger && s.client.HasHungUp() {
		s.exit.finish()
	} else if s.hasWaitedEnough(unserved) {
		s.replies.held.Clear(&s.pool.blocks)
		s.exit.abandon(ErrNoPrimary(s.pool.Name, silence.Round(time.Second), errSilent.Error()))
	}
	s.advance()
}

// waited returns how much of a silence the client has spent waiting for a reply.
func (s *Session) waited(silence time.Duration) time.Duration {
	return min(silence, s.pool.Now-s.busySince)
}

// isLate reports whether the client has left, and its undelivered requests must not run. One that has given up may be
// repeating them elsewhere. One that has sent and closed is not, so a short outage must not cost it its requests.
func (s *Session) isLate() bool {
	silence, linger := s.carrier.silence(), s.pool.Timeouts.Linger
	oldestWait := s.oldestWait
	if !s.requests.ended {
		oldestWait = s.waited(silence)
	}
	// A connection that many callers share keeps sending until its oldest request times out. If input has lain unread,
	// the client may have closed long before.
	if oldestWait >= s.pool.Timeouts.GiveUp && s.pausedAt < s.busySince {
		linger = min(linger, outageMin)
	}
	return s.hasGivenUp() || silence >= linger && s.clientHasLeft()
}

// isInShortStall reports whether to take no more from the client than its link would have. Otherwise a bulk load could
// finish and close, and so be dropped.
func (s *Session) isInShortStall() bool {
	return s.isStalled && s.phase == live && s.handOverWait == nil && s.carrier.silence() < s.pool.Timeouts.Linger
}

// hasWaitedEnough reports whether to close the client. For one that waits outages out, even a request that is held here
// waits as it would on a TCP connection, since some workers exit when theirs is closed.
func (s *Session) hasWaitedEnough(silence time.Duration) bool {
	t, flags := &s.pool.Timeouts, s.frames.Progress.Flags
	wait := t.Wait
	if s.isRecoverable() {
		wait = t.ProtectedWait
	}
	switch {
	case silence < wait, !s.isStalled && silence < t.BusyFailover:
		return false
	case s.isStalled && s.clientHasLeft(): // It is not trapped, so isLate decides.
		return false
	case s.asksNothing(keep.Idle) && !flags.Has(keep.Caches):
		return false
	case !s.waitsOutOutages() && !s.carrier.hasAnsweredSpare():
		return flags.Has(keep.Listens|keep.Caches) || s.waited(silence) >= wait
	}
	lost := silence - t.Forgotten // Until then the link may only be congested.
	if flags.Has(keep.Caches) {   // It must not go without invalidations for longer.
		return s.isStalled && lost >= wait
	}
	return s.isStalled && !s.asksNothing(keep.Listens) && s.waited(lost) >= t.OutcomeWait
}

// asksNothing is isAtRest, and no request waits to be sent.
func (s *Session) asksNothing(flags keep.Flags) bool {
	return s.requests.Unread() == 0 && s.isAtRest(flags)
}

// stalledFor returns how much of the wait for the next primary the client has used up on its present one.
func (s *Session) stalledFor() time.Duration {
	switch p := s.pool; {
	case s.isStalled && (!s.asksNothing(keep.Listens) || !s.waitsOutOutages()):
		return s.waited(s.carrier.silence())
	case p.Unavailable > 0 && !s.waitsOutOutages():
		return s.waited(min(p.Unavailable, p.Now-s.liveSince))
	}
	return 0
}

// dropIfAbandoned ends the session if its client has given up requests that have not run.
func (s *Session) dropIfAbandoned() {
	if s.search != nil { // Its client may yet give up before the handshake ends.
		s.search.wasDelayed = true
	}
	hasRequests := s.phase != live || s.requests.Unread() > 0 || s.frames.Progress.Taken != s.requests.sent
	if hasRequests && s.hasGivenUp() {
		s.exit.finish()
		s.advance()
	}
}
