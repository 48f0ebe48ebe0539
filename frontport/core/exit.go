package core

import (
	"errors"
	"math/rand/v2"
	"time"

	"valkey/protocol/keep"
)

// exit ends a session, and then its client's connection.
type exit struct {
	session *Session
	// closesAt is the deadline for closing the client's socket, or 0 if there is none.
	closesAt time.Duration
	// leavesAt is the time from which the front port, while draining, may end the session. It is 0 if there is no drain.
	leavesAt time.Duration
}

// isOver reports whether a session has nothing left to do for its client.
func (e *exit) isOver() bool {
	s := e.session
	hasSentAll := s.requests.Unread() == 0
	isLeaving := s.requests.ended || e.leavesAt != 0 && s.pool.Now >= e.leavesAt
	switch {
	case isLeaving && hasSentAll && s.isAtRest(keep.Idle|keep.Listens):
		return true
	case s.isStalled && s.requests.ended && !s.requests.isDismissed:
		return s.isLate()
	case s.phase != live:
		return s.client.HasFailed() || s.requests.ended && hasSentAll
	}
	// A server that is holding requests back drops them if their stream is closed.
	isOwedNothing := s.frames.Progress.Taken == s.requests.sent || s.finalWait >= s.pool.Timeouts.GiveUp
	return s.client.HasFailed() && s.requests.ended && hasSentAll && isOwedNothing
}

// lose ends a session that cannot move to the next primary. The reason is logged only if the session has a recovery
// token or an obstacle, because only then was it expected to survive a crash.
func (e *exit) lose() {
	s := e.session
	switch {
	case len(s.frames.Obstacle) > 0:
		e.abandon(errObstacle(s.frames.Obstacle))
	case s.frames.Token == keep.RecoveryToken{}:
		s.pool.shell.Count(Closed, 1)
		e.finish()
	case s.frames.Progress.Flags.Has(keep.CrashProtected):
		e.abandon(errTooLarge)
	default:
		e.abandon(errNoRecoveryPoint)
	}
}

// abandon ends a session that cannot continue. Only a client that no server has accepted yet is sent the reason: any
// other would mistake the error for the reply to a request.
func (e *exit) abandon(why error) {
	s := e.session
	shell := s.pool.shell
	if !s.isCounted {
		s.client.Write(shell.Refusal(s.address, why))
	} else {
		shell.Count(Closed, 1)
		if !errors.Is(why, keep.ErrClosed) {
			shell.Abandoned(s.address, why)
		}
	}
	e.finish()
	s.advance()
}

// finish detaches the session from its server and enters the closing phase. The client still gets the replies that have
// arrived.
func (e *exit) finish() {
	s := e.session
	if s.phase >= closing {
		return
	}
	if s.phase == live {
		s.replies.deliverHeld(s.replies.held.Unread())
		point := &s.frames.Progress
		if point.Receipts > 0 || point.Taken != s.requests.sent || point.Flags.Has(keep.Waits|keep.Listens) {
			s.release(s.frames.Token)
		}
	}
	if s.search != nil {
		s.search.endTry()
	} else {
		s.leaveServer()
	}
	s.recoveryPoints.confirmAt = 0
	if s.isCounted {
		s.pool.shell.Count(Sessions, -1)
		if s.search != nil {
			s.pool.shell.Count(Detached, -1)
		}
	}
	s.requests.Clear(&s.pool.blocks)
	s.phase, s.search = closing, nil
	s.frames = keep.Decoder{}
	// After a drain the client may still be sending; see linger.
	s.requests.ended = s.requests.ended && !s.requests.isDismissed
}

// linger closes the connection of a finished session once the replies are sent. Closing a socket with unread input
// resets it, which may destroy those replies. So input is discarded until the client closes, for at most LingerMax.
func (e *exit) linger() {
	s := e.session
	switch c := s.client; {
	case c.Unsent() > 0:
	case c.HasFailed() || s.requests.ended:
		e.close()
	default:
		c.EndOutput()
		e.closeWithin(LingerMax)
	}
}

func (e *exit) closeWithin(d time.Duration) {
	s := e.session
	if e.closesAt == 0 {
		e.closesAt = s.pool.Now + d
		s.pool.keepTime(s)
	}
}

// close ends the session and its client's connection at once.
func (e *exit) close() {
	s := e.session
	e.finish()
	s.client.Close()
	s.requests.account(s.pool)
	s.replies.account()
	s.phase = closed
	s.pool.remove(s)
}

// drainPlan has the start of a drain, and the arguments of Pool.Drain.
type drainPlan struct {
	began, over, grace time.Duration
	random             *rand.Rand
}

func (d *drainPlan) schedule(s *Session) {
	s.exit.leavesAt = d.began + time.Duration(d.random.Int64N(int64(d.over)+1))
	s.pool.keepTime(s)
}

// tick cuts off the input of a session that is still busy when the drain's grace period is over. The server then
// answers the complete requests that it has received, and closes the session.
func (d *drainPlan) tick(s *Session) {
	if r := &s.requests; s.pool.Now >= d.began+d.over+d.grace && !r.ended {
		r.ended, r.isDismissed = true, true
	}
}
