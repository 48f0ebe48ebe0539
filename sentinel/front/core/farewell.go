package core

import (
	"time"

	"valkey/frontend/keep"
)

// farewell is the state of a live session whose server the sentinels no longer name, while it waits for that former
// primary to hand it over. The session sends that server no more requests. The hand-over arrives after all pending
// replies, so a slow network or a slow client can delay it.
type farewell struct {
	session *Session
	// began is when the wait for the server started. It is reset while a slow client is the cause of the delay.
	began time.Duration
	// stuckSince is when the session's buffers for requests and replies both became full. It is 0 while either has space.
	stuckSince time.Duration
}

// begin starts the wait for the old primary to hand over a live session, once the sentinels stop naming it. A
// session that can recover from a crash moves at once if the server has fallen silent, since the server has then most
// likely died.
func (f *farewell) begin() {
	s := f.session
	now := s.pool.Now
	if s.isRecoverable() && !s.replies.isBackedUp() && now-s.carrier.progress().heardAt >= silentAfter || f.isHopeless() {
		s.move()
		return
	}
	s.pool.keepTime(s)
}

// isHopeless reports whether the former primary has been silent for too long to hand over within the recovery time.
func (f *farewell) isHopeless() bool {
	limit := f.session.pool.Timeouts.Farewell
	return limit != 0 && f.session.carrier.silence() >= limit
}

// mustHoldReplies reports whether the request buffer is full during the wait for a hand-over, which blocks the client's
// writes. A client that sends everything before it reads would then deadlock. So the session buffers replies beyond its
// usual window, until the hand-over that follows them arrives.
func (f *farewell) mustHoldReplies() bool { return f != nil && f.session.requests.Unread() >= aheadMax }

// mustHoldRequests reports whether to keep reading and buffering requests beyond the usual limit, aheadMax, while the
// session waits to be handed over. That is needed once the reply buffer is full too: the client may read no reply until
// it has finished sending.
func (f *farewell) mustHoldRequests() bool {
	return f != nil && f.session.replies.isBackedUp() && f.session.requests.Unread() < f.session.carriedMax()
}

// tick enforces the timeouts while the session waits for its former primary to hand it over. It stops waiting
// for a server that makes no progress, and abandons a session that is deadlocked with its client.
func (f *farewell) tick() {
	s := f.session
	now := s.pool.Now
	if s.replies.isBackedUp() {
		f.began = now
		f.tickStuck()
		return
	}
	f.stuckSince = 0
	quietSince := f.began
	// Output from the server does not extend an idle session's wait to be handed over: such a session has no backlog of
	// replies, and loses little by moving without a hand-over.
	if !s.isAtRest(keep.Idle) {
		quietSince = max(quietSince, s.carrier.progress().at)
	}
	patience := farewellMax
	if s.isRecoverable() {
		patience = coveredFarewellMax
	}
	if now-quietSince >= patience || now-f.began >= backlogMax || f.isHopeless() {
		s.move()
	}
}

func (f *farewell) tickStuck() {
	s := f.session
	switch now := s.pool.Now; {
	case s.wantsInput():
		f.stuckSince = 0
	case f.stuckSince == 0:
		f.stuckSince = now
	case now-f.stuckSince >= s.pool.Timeouts.Wait:
		s.exit.abandon(errStuck)
	}
}

// progressMeter tracks a server's output, to tell a slow server from a silent one.
type progressMeter struct {
	bytes int
	// at is when the server last completed another progressBytes of output.
	at time.Duration
	// heardAt is when the server last sent anything.
	heardAt time.Duration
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
