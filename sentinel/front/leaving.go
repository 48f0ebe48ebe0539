package front

import (
	"errors"
	"math/rand/v2"
	"time"

	"valkey/frontend/keep"
)

// isOver reports whether a session has nothing left to do for its client.
func (s *session) isOver() bool {
	hasSentAll := s.requests.Unread() == 0
	isLeaving := s.ended || s.leavesAt != 0 && s.loop.now >= s.leavesAt
	switch {
	case isLeaving && hasSentAll && s.isAtRest(keep.Idle|keep.Listens):
		return true
	case s.phase != live:
		return s.client.failed || s.ended && hasSentAll
	}
	return s.client.failed && s.ended && hasSentAll
}

// isAtRest reports whether the server's last checkpoint (progress report) shows that it has consumed every request
// sent, and has any of flags set.
func (s *session) isAtRest(flags keep.Flags) bool {
	point := s.frames.Checkpoint
	return point.Flags.Has(flags) && (s.phase != live || point.Taken == s.sent)
}

// abandon ends a session that cannot continue. Only a client that no server has accepted yet is sent the reason: any
// other would mistake the error for the reply to a request.
func (s *session) abandon(why error) {
	port := s.loop.dispatcher.port
	if !s.isCounted {
		s.client.write(port.refusal(s.address.String(), why))
	} else {
		port.stats.closed.Add(1)
		if !errors.Is(why, keep.ErrClosed) {
			port.refusals.Warn().Stringer("client", s.address).Err(why).
				Msg("A session cannot continue; further ones may not be logged")
		}
	}
	s.finish()
	s.settle()
}

// finish detaches the session from its server and enters the closing phase. The client still gets the replies that have
// arrived.
func (s *session) finish() {
	if s.phase >= closing {
		return
	}
	stats := s.loop.dispatcher.port.stats
	if s.phase == live {
		s.deliverHeld(s.held.Unread())
		if point := &s.frames.Checkpoint; point.Receipts > 0 || point.Taken != s.sent || point.Flags.Has(keep.Waits) {
			s.release(s.frames.Ticket)
		}
	}
	s.endTry()
	s.confirmAt = 0
	if s.isCounted {
		stats.sessions.Add(-1)
		if s.search != nil {
			stats.detached.Add(-1)
		}
	}
	s.requests.Clear(&s.loop.blocks)
	s.enter(closing)
	s.ended = s.ended && !s.isDismissed // After a drain the client may still be sending; see linger.
}

// linger closes the connection of a finished session once the replies are sent. Closing a socket with unread input
// resets it, which may destroy those replies. So input is discarded until the client closes, for at most lingerMax.
func (s *session) linger() {
	switch c := s.client; {
	case c.isBehind():
	case c.failed || s.ended:
		s.close()
	default:
		c.endOutput()
		s.closeWithin(lingerMax)
	}
}

func (s *session) closeWithin(d time.Duration) {
	if s.closesAt == 0 {
		s.closesAt = s.loop.now + d
		s.loop.keepTime(s)
	}
}

// close ends the session and its client's connection at once.
func (s *session) close() {
	s.finish()
	if s.client.secure != nil {
		s.client.endOutput()
	}
	s.client.drop()
	s.account()
	s.phase = closed
	s.loop.dispatcher.port.stats.clients.Add(-1)
}

// drainPlan is the period over which a loop ends its sessions during a drain: its start and its length.
type drainPlan struct{ began, over time.Duration }

// drain is called once, when a drain begins. It picks a random time within the period over for each session, after
// which the session ends as soon as no request is outstanding.
func (d *dispatcher) drain(over time.Duration) {
	for _, l := range d.loops {
		l.post(d.ctx, func() {
			l.drain = &drainPlan{began: l.now, over: over}
			for s := range l.sessions() {
				l.drain.schedule(s)
			}
		})
	}
}

func (d *drainPlan) schedule(s *session) {
	s.leavesAt = d.began + rand.N(d.over+1)
	s.loop.keepTime(s)
}

// tickDrain cuts off the input of a session that is still busy when the drain's grace period is over. The server then
// answers the complete requests that it has received, and closes the session.
func (s *session) tickDrain() {
	l := s.loop
	if l.now >= l.drain.began+l.drain.over+drainGrace && !s.ended {
		s.ended, s.isDismissed = true, true
	}
}
