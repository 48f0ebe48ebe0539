package core

import (
	"cmp"
	"time"

	"valkey/protocol/keep"
)

// handOverWait is the state of a live session whose server the sentinels no longer name, while it waits for that former
// primary to hand it over. The session sends that server no more requests. The hand-over arrives after all pending
// replies, so a slow network or a slow client can delay it.
type handOverWait struct {
	session *Session
	// began is when the wait for the server started. It is reset while a slow client is the cause of the delay.
	began time.Duration
	// stuckSince is when the session's buffers for requests and replies both became full. It is 0 while either has space.
	stuckSince time.Duration
}

// begin starts the wait for the old primary to hand over a live session, once the sentinels stop naming it. A
// session that can recover from a crash moves at once if the server has fallen silent, since the server has then most
// likely died.
func (w *handOverWait) begin() {
	s := w.session
	now := s.pool.Now
	if w.mayRecover() && !s.replies.isBackedUp() && now-s.carrier.progress().heardAt >= silentAfter || w.isHopeless() {
		s.move()
		return
	}
	s.pool.keepTime(s)
}

// mayRecover reports whether the session can do without the hand-over. The old server of a move recovers nothing, and a
// slow client may not have come to the report that its protection has ended.
func (w *handOverWait) mayRecover() bool {
	p := w.session.pool
	return w.session.isRecoverable() && !p.OldServerPauses && !p.shell.Adapts()
}

// isHopeless reports whether the former primary has been silent for too long to hand over within the recovery time,
// or has long been unreachable. After a short outage, TCP may yet deliver the hand-over.
func (w *handOverWait) isHopeless() bool {
	limit := w.session.pool.Timeouts.HandOverWait
	if w.session.isStalled { // The silence includes the pause before TCP's next attempt.
		limit = cmp.Or(limit, w.session.pool.Timeouts.Forgotten+outageMin)
	}
	return limit != 0 && w.session.carrier.silence() >= limit
}

// mustHoldReplies reports whether the request buffer is full during the wait for a hand-over, which blocks the client's
// writes. A client that sends everything before it reads would then deadlock. So the session buffers replies beyond its
// usual window, until the hand-over that follows them arrives.
func (w *handOverWait) mustHoldReplies() bool {
	return w != nil && w.session.requests.Unread() >= aheadMax
}

// mustHoldRequests reports whether to keep reading and buffering requests beyond the usual limit, aheadMax, while the
// session waits to be handed over. That is needed once the reply buffer is full too: the client may read no reply until
// it has finished sending.
func (w *handOverWait) mustHoldRequests() bool {
	return w != nil && w.session.replies.isBackedUp() && w.session.requests.Unread() < w.session.carriedMax()
}

// tick enforces the timeouts while the session waits for its former primary to hand it over. It stops waiting
// for a server that makes no progress, and abandons a session that is deadlocked with its client.
func (w *handOverWait) tick() {
	s := w.session
	now := s.pool.Now
	if s.replies.isBackedUp() {
		w.began = now
		w.tickStuck()
		return
	}
	w.stuckSince = 0
	quietSince := w.began
	// Output from the server does not extend an idle session's wait to be handed over: such a session has no backlog of
	// replies, and loses little by moving without a hand-over.
	if !s.isAtRest(keep.Idle) {
		quietSince = max(quietSince, s.carrier.progress().at)
	}
	patience := handOverWaitMax
	if w.mayRecover() {
		patience = protectedHandOverWaitMax
	}
	if now-quietSince >= patience || now-w.began >= backlogMax || w.isHopeless() {
		s.move()
	}
}

func (w *handOverWait) tickStuck() {
	s := w.session
	switch now := s.pool.Now; {
	case s.wantsInput():
		w.stuckSince = 0
	case w.stuckSince == 0:
		w.stuckSince = now
	case now-w.stuckSince >= s.pool.Timeouts.Wait:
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
