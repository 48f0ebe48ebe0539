package core

import (
	"cmp"
	"errors"
	"time"

	"valkey/internal/backoff"
	"valkey/protocol/keep"
)

// search is the state of a session that is looking for a server: its first, or the next.
type search struct {
	session *Session
	// waitsSince is when the client began to wait for a server; the timeout (see isOverdue) counts from then. It is 0
	// for an idle session, which has no timeout until its client sends a request.
	waitsSince time.Duration
	// due is when a resting session retries, or when the current handshake times out.
	due time.Duration
	// pause is the delay after the next failed attempt. It doubles with each failure.
	pause time.Duration
	// trouble is the error of the last failed attempt.
	trouble error
	// isHeld says that the client has had to wait for a primary, and not only for an ordinary first handshake. If it hangs
	// up, its requests must not run: a client that has timed out sends them again on another connection.
	isHeld bool
	// wasDelayed says that an attempt has failed, or that its link has been held up by lost packets.
	wasDelayed bool
	// beganInOutage is Pool.hasOutage at the start of the last attempt. A few lost packets can replace a link too.
	beganInOutage bool
	// isListed is set while the session is in one of the queues of sessions to reconnect (see [mover]).
	isListed bool

	// recovery is nil unless the session can resume from a recovery point of its last server.
	recovery *recovery

	handshake
}

// isUrgent reports whether the client is waiting: it has unsent requests, or no server has accepted it yet.
func (q *search) isUrgent() bool { return q.session.requests.Unread() > 0 || !q.session.isCounted }

// wait is how long a session that is looking for a server may keep its client waiting.
func (q *search) wait() time.Duration {
	if q.recovery != nil {
		return q.session.pool.Timeouts.ProtectedWait
	}
	return q.session.pool.Timeouts.Wait
}

// isOverdue reports whether the client has had its wait. One that waits outages out gets longer if the next primary may
// have something that would be lost with its connection: the outcome of a request, or messages. A client with a cache
// must not go without invalidations for that long.
func (q *search) isOverdue() bool {
	s := q.session
	waited, flags := s.pool.Now-q.waitsSince, s.frames.Progress.Flags
	if q.waitsSince == 0 || waited < q.wait() {
		return false
	}
	isOwed := q.recovery != nil && (s.requests.doubtful > 0 || !flags.Has(keep.Idle))
	return !isOwed || flags.Has(keep.Caches) || s.requests.ended || !s.waitsOutOutages() ||
		waited >= s.pool.Timeouts.OutcomeWait
}

// awaitsBusyPrimary reports whether a handshake goes on beyond the wait. A client that has sent and closed is not
// trapped, and would never learn of an error.
func (q *search) awaitsBusyPrimary() bool {
	s := q.session
	return !q.isHeld && !q.wasDelayed && s.pool.Now-(q.due-q.wait()) < s.pool.Timeouts.BusyFailover &&
		s.clientHasLeft() && !s.hasGivenUp()
}

// restart begins again with another primary.
func (q *search) restart() {
	q.endTry()
	q.isHeld = true
	q.pause, q.trouble = DialPause, nil
	q.seek()
}

// hurry is called when an idle session without a server gets a request. It starts the timeout, and connects at once
// rather than wait in the queue of sessions to reconnect, or for the delay after a failed attempt.
func (q *search) hurry() {
	s := q.session
	q.waitsSince, q.pause = s.pool.Now, DialPause
	if s.phase == queued || s.phase == resting && q.trouble != nil {
		q.try()
	}
}

// seek starts a handshake at once if the client is waiting, and otherwise adds the session to the queue of sessions to
// reconnect (see [mover]).
func (q *search) seek() {
	s := q.session
	if q.isUrgent() {
		q.try()
		return
	}
	s.phase = queued
	s.pool.mover.enqueue(s)
	s.pool.keepTime(s)
}

// try begins a handshake with the primary.
func (q *search) try() {
	s, p := q.session, q.session.pool
	p.keepTime(s)
	if p.noPrimary != nil {
		q.fail(p.noPrimary)
		return
	}
	if p.holds && s.isCounted { // The old server may have stepped down, and would not say so.
		q.fail(keep.ErrNotPrimary)
		return
	}
	takesLinks := p.shell.TakesLinks()
	if r := q.recovery; r != nil && !r.question.Idle && !takesLinks {
		q.fail(keep.ErrUnproven)
		return
	}
	s.phase, q.due = greeting, p.Now+q.wait()
	q.beganInOutage = p.hasOutage()
	if s.isCounted {
		p.mover.resuming++
	}
	q.handshake = handshake{state: &s.frames.State}
	if q.recovery != nil {
		q.replay = q.recovery.replay
	}
	if takesLinks { // Every server with links understands terms.
		q.greet(q.terms())
		t := p.links.carry(s)
		s.carrier = t
		q.isHeld = q.isHeld || t.link.watch.isLongCutOff()
		q.wasDelayed = q.wasDelayed || t.link.watch.isUnreachable()
	} else {
		q.greet(nil)
		s.carrier = newOwnLink(s)
	}
}

// terms ask a server to protect the session, and to recover it if its last server was lost.
func (q *search) terms() *keep.Terms {
	s := q.session
	terms := &keep.Terms{WaitMs: s.pool.Timeouts.ProtectedWait.Milliseconds(), Sent: s.requests.doubtful, Deltas: true}
	terms.Entrance = s.entrance()
	if q.recovery != nil {
		question := q.recovery.question
		if question.WaitMs > 0 {
			question.WaitMs -= min(uint64((s.pool.Now - s.recoveryPoints.arrivedAt).Milliseconds()), question.WaitMs-1)
		}
		terms.Recovery = &question
	}
	return terms
}

// appendNext is handshake.appendNext. A long state extends the timeout for as long as the server keeps taking it.
func (q *search) appendNext(b []byte, limit int) []byte {
	if limit > 0 && len(q.unsent) > ReadMax {
		q.due = q.session.pool.Now + q.wait()
	}
	return q.handshake.appendNext(b, limit)
}

// endTry detaches the session from its server, aborting any handshake. The session then waits for its next attempt to
// connect.
func (q *search) endTry() {
	s := q.session
	if s.phase == greeting && s.isCounted {
		s.pool.mover.resuming--
	}
	s.leaveServer()
	s.phase = resting
}

// takeAnswer consumes the server's handshake bytes from b, and returns any bytes that follow the handshake.
func (q *search) takeAnswer(b []byte) (rest []byte) {
	s := q.session
	replies, rest, err := q.take(b)
	switch {
	case err != nil:
		q.fail(err)
	case q.outcome.Ran > uint64(s.requests.Unread()):
		q.fail(keep.ErrUnproven)
	case q.awaits == awaitsNothing:
		q.arrive(replies)
		return rest
	case s.replies.held.Unread() > 2*keep.CarriedMax:
		// A valid recovery never sends this much: it has only the replies saved for the session, and a subscriber's missed
		// messages.
		q.fail(keep.ErrFrame)
	default:
		s.replies.held.Push(&s.pool.blocks, replies)
	}
	return nil
}

// arrive makes the session live once a server has accepted it, and delivers the first replies to the client.
func (q *search) arrive(replies []byte) {
	s, p := q.session, q.session.pool
	p.mover.trouble = nil
	s.release(s.frames.Token)
	if q.isHeld && s.clientHasLeft() || q.wasDelayed && s.hasGivenUp() {
		s.exit.finish()
		return
	}
	if s.isCounted {
		p.mover.resuming--
		p.shell.Count(Detached, -1)
		p.shell.Count(Moved, 1)
	} else {
		s.isCounted = true
		p.shell.Count(Sessions, 1)
	}
	s.phase, s.search = live, nil
	s.liveSince = p.Now
	s.frames, s.recoveryPoints = q.frames, recoveryPoints{}
	r := q.recovery
	// A server that is still in the same primary term has not crashed: only the link to it has failed.
	hasCrashed := r != nil && r.question.Point.PrimaryTerm != s.frames.Progress.Point.PrimaryTerm
	isSuspect := hasCrashed && s.requests.strike(r.outstanding) > q.outcome.Ran
	s.requests.skip(&p.blocks, q.outcome.Ran)
	s.replies.deliver(replies)
	if isSuspect {
		s.exit.abandon(ErrSuspect)
		return
	}
	if r != nil && !r.question.Idle {
		p.shell.Count(Recovered, 1)
	}
	s.followProgress()
}

// fail ends a failed attempt to reach a server. Depending on why, it retries at once, retries after a delay, or
// abandons the session.
func (q *search) fail(why error) {
	s := q.session
	p := s.pool
	q.endTry()
	q.wasDelayed = true
	if errors.Is(why, ErrNoSessions) {
		p.shell.DoubtSupport()
	}
	switch {
	case errors.Is(why, ErrNoLinks), errors.Is(why, errReplaced), isLinkSpent(why) && !isLinkSpent(q.trouble):
		q.trouble = why
		q.isHeld = q.isHeld || errors.Is(why, errReplaced) && (q.beganInOutage || p.hasOutage())
		q.seek() // Retry at once, on a dedicated connection or a new link.
	case IsFinal(why):
		s.exit.abandon(why)
	default:
		q.trouble, p.mover.trouble = why, why
		// A new certificate makes a healthy server refuse every old link.
		q.isHeld = q.isHeld || !errors.Is(why, errRetired)
		q.due = p.Now + q.pause
		q.pause = backoff.Next(q.pause, DialPause, idlePauseMax)
		if q.waitsSince != 0 {
			q.pause = min(q.pause, p.Timeouts.Retry)
		}
	}
}

// tick enforces the deadlines of a session without a server: the handshake's timeout, the next retry, and the
// limit on the client's total wait.
func (q *search) tick() {
	s := q.session
	p := s.pool
	if s.phase == greeting {
		// A handshake that has begun late in the wait does not keep a client from another front port.
		isLate := p.Now-(q.due-q.wait()) >= outageMin && q.isOverdue() && !s.waitsOutOutages()
		if p.Now < q.due && !isLate || q.awaitsBusyPrimary() {
			return
		}
		s.carrier.distrust()
		q.fail(errSilent)
	}
	// A session times out only after a failed attempt to connect, never just from waiting in the queue of sessions to
	// reconnect.
	trouble := cmp.Or(q.trouble, p.mover.trouble)
	switch {
	case s.search == nil:
	case trouble != nil && q.isOverdue():
		s.exit.abandon(ErrNoPrimary(p.Name, max(q.wait(), (p.Now-q.waitsSince).Truncate(time.Second)), trouble.Error()))
	case s.phase == resting && p.Now >= q.due:
		q.seek()
	}
}
