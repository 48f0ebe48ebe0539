package front

import (
	"cmp"
	"errors"
	"time"

	"valkey/frontend/keep"
)

// search is the state of a session that is looking for a server: its first, or the next.
type search struct {
	// Options.Wait counts from waitsSince. It is 0 for an idle session, which waits for as long as its client does not
	// mind.
	waitsSince time.Duration
	due        time.Duration // A resting session tries again then, and a handshake is given up.
	pause      time.Duration // The next rest is so long.
	trouble    error         // The last try has failed for this reason.
	isListed   bool          // The session is in one of the mover's queues.

	recovery *recovery // It is nil unless the session has lost its server on an anchor.

	handshake
}

// begin has a new session look for its first server. Its client has waited for some time already.
func (s *session) begin(waited time.Duration) {
	s.loop.add(s.client, s)
	s.heardAt = s.loop.now
	s.search = &search{waitsSince: cmp.Or(s.loop.now-waited, 1), pause: dialPause}
	if s.loop.drain != nil {
		s.loop.drain.schedule(s)
	}
	s.try()
	s.settle()
}

// isBusy reports whether the client of a session without a server waits for something.
func (s *session) isBusy() bool { return s.requests.Unread() > 0 || !s.isCounted }

// wait is how long a session that is looking for a server may keep its client waiting.
func (s *session) wait() time.Duration {
	port := s.loop.dispatcher.port
	if s.search.recovery != nil {
		return port.coveredWait()
	}
	return port.options.Wait
}

// hurry follows the first request of a session that has no server.
func (s *session) hurry() {
	search := s.search
	search.waitsSince, search.pause = s.loop.now, dialPause
	if s.phase == queued || s.phase == resting && search.trouble != nil {
		s.try()
	}
}

// seek has a busy session try the route at once, and any other in its turn.
func (s *session) seek() {
	if s.isBusy() {
		s.try()
		return
	}
	s.phase = queued
	s.loop.mover.enqueue(s)
	s.loop.keepTime(s)
}

// try begins a handshake with the route's primary.
func (s *session) try() {
	l, search := s.loop, s.search
	l.keepTime(s)
	if l.route.primary == "" {
		s.fail(errors.New(l.route.why))
		return
	}
	if r := search.recovery; r != nil && !r.question.Idle && !l.route.takesLinks() {
		s.fail(keep.ErrUnproven)
		return
	}
	s.phase, search.due = greeting, l.now+s.wait()
	search.handshake = s.newHandshake(l.route.takesLinks())
	if s.isCounted {
		l.mover.resuming++
	}
	s.carrier = l.links.carry(s, search.hasTerms)
}

// endTry gives up the handshake that is under way, if there is one.
func (s *session) endTry() {
	if s.phase == greeting && s.isCounted {
		s.loop.mover.resuming--
	}
	s.leaveServer()
	s.held.Clear(&s.loop.blocks)
	s.phase = resting
}

// arrive makes a session live that its server has accepted, and gives the client the first replies.
func (s *session) arrive(replies []byte) {
	l, stats := s.loop, s.loop.dispatcher.port.stats
	h, r := &s.search.handshake, s.search.recovery
	l.mover.trouble = nil
	s.release(s.frames.Ticket)
	if s.hasGivenUp() {
		s.finish()
		return
	}
	if s.isCounted {
		l.mover.resuming--
		stats.detached.Add(-1)
		stats.moved.Add(1)
	} else {
		s.isCounted = true
		stats.sessions.Add(1)
	}
	s.enter(live)
	s.frames = h.frames
	s.anchors, s.confirmed = 0, confirmation{}
	s.skip(h.outcome.Ran)
	s.deliver(replies)
	if r != nil && r.suspect > h.outcome.Ran {
		s.abandon(errSuspect)
		return
	}
	if r != nil && !r.question.Idle {
		stats.recovered.Add(1)
	}
	s.followCheckpoint()
}

// skip drops the first bytes of the requests, which a lost server has run.
func (s *session) skip(bytes uint64) {
	s.doubtful -= min(s.doubtful, bytes)
	s.struck -= min(s.struck, bytes)
	s.blockedEnd -= min(s.blockedEnd, bytes)
	for left := int(bytes); left > 0; {
		n := min(left, len(s.requests.Peek()))
		s.requests.Advance(n)
		left -= n
	}
	s.requests.Retain(&s.loop.blocks, 0)
}

// enter begins a phase in which the session needs neither a search nor the frames of its last server.
func (s *session) enter(next phase) {
	s.phase = next
	s.search = nil
	s.frames = keep.Decoder{}
}

// hasGivenUp reports whether the client has hung up during a long wait. Its requests must not run then: a client that
// has timed out sends them again on another connection. After a short wait it more likely never wanted the replies.
func (s *session) hasGivenUp() bool {
	since := s.search.waitsSince
	return since != 0 && s.loop.now-since >= abandonAfter && (s.ended || s.client.hasHungUp())
}

// fail ends a try, and decides when the next one comes.
func (s *session) fail(why error) {
	l, search := s.loop, s.search
	s.endTry()
	if errors.Is(why, errNoSessions) {
		l.route.support.Store(nil) // The server may have been replaced by an older one.
	}
	switch {
	case errors.Is(why, errNoLinks), errors.Is(why, errRetired) && !errors.Is(search.trouble, errRetired):
		search.trouble = why
		s.seek() // It takes another way now.
	case isFinal(why):
		s.abandon(why)
	default:
		search.trouble, l.mover.trouble = why, why
		search.due = l.now + search.pause
		search.pause = min(2*search.pause, idlePauseMax)
		if search.waitsSince != 0 {
			search.pause = min(search.pause, askPeriod)
		}
	}
}

// tickSearch ends a handshake, a rest or the whole search when its time is over.
func (s *session) tickSearch() {
	l, search, o := s.loop, s.search, &s.loop.dispatcher.port.options
	if s.phase == greeting {
		if l.now < search.due {
			return
		}
		s.carrier.distrust()
		s.fail(errSilent)
	}
	trouble := cmp.Or(search.trouble, l.mover.trouble) // Waiting for its turn alone ends no session.
	switch {
	case s.search == nil:
	case trouble != nil && search.waitsSince != 0 && l.now-search.waitsSince >= s.wait():
		s.abandon(errNoPrimary(o.Name, s.wait(), trouble.Error()))
	case s.phase == resting && l.now >= search.due:
		s.seek()
	}
}
