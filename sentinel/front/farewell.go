package front

import (
	"time"

	"valkey/frontend/keep"
)

// farewell is the time in which a live session waits for a former primary to hand it over. The session sends that
// server nothing more. The hand-over comes behind all replies, which a slow network or a slow client may hold up.
type farewell struct {
	began      time.Duration // The wait for the server began then. The time that the client takes does not count.
	stuckSince time.Duration // Since then the session can take neither requests nor replies. It is 0 while it can.
}

// beginFarewell follows the end of a live session's route. A session that can do without a hand-over does not wait for
// a server that has fallen silent, since that is most likely why the route has ended.
func (s *session) beginFarewell() {
	now := s.loop.now
	s.farewell = &farewell{began: now}
	if s.isRecoverable() && !s.isBackedUp() && now-s.carrier.progress().heardAt >= silentAfter {
		s.move()
		return
	}
	s.loop.keepTime(s)
}

// mustHoldReplies reports whether the client waits to send, while the session waits for its hand-over. A client that
// sends everything before it reads anything would wait for ever. So the session takes replies until the hand-over is
// among them.
func (s *session) mustHoldReplies() bool { return s.farewell != nil && s.requests.Unread() >= aheadMax }

// mustHoldRequests reports whether those replies are too many, so that only reading the client can end the wait.
func (s *session) mustHoldRequests() bool {
	return s.farewell != nil && s.isBackedUp() && s.requests.Unread() < s.carriedMax()
}

// tickFarewell gives up a server that has kept the session waiting, and a session that cannot go on.
func (s *session) tickFarewell() {
	f, now := s.farewell, s.loop.now
	if s.isBackedUp() {
		f.began = now
		s.tickStuck()
		return
	}
	f.stuckSince = 0
	quietSince := f.began
	if !s.isAtRest(keep.Idle) { // An idle session has no backlog, and loses little without a hand-over.
		quietSince = max(quietSince, s.carrier.progress().at)
	}
	patience := farewellMax
	if s.isRecoverable() {
		patience = coveredFarewellMax
	}
	if now-quietSince >= patience || now-f.began >= backlogMax {
		s.move()
	}
}

func (s *session) tickStuck() {
	switch f, now := s.farewell, s.loop.now; {
	case s.wantsInput():
		f.stuckSince = 0
	case f.stuckSince == 0:
		f.stuckSince = now
	case now-f.stuckSince >= s.loop.dispatcher.port.options.Wait:
		s.abandon(errStuck)
	}
}

// progressMeter notes what a server sends.
type progressMeter struct {
	bytes   int
	at      time.Duration // It completed another progressBytes then.
	heardAt time.Duration // It last sent anything then.
}

func (m *progressMeter) count(n int, now time.Duration) {
	if n > 0 {
		m.heardAt = now
	}
	m.bytes += n
	if m.bytes >= progressBytes {
		m.bytes, m.at = 0, now
	}
}
