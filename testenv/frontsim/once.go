package frontsim

import (
	"strconv"
	"time"
)

// This file judges clause 1: a request runs at most once, and in a single fault of the fleet it is answered.

func (w *world) judgeRun(r *request, s *server) {
	if r.ranAt != 0 {
		w.fail(once, "%v runs request %d of %v, which has run at %.3f", s.machine, r.number, r.connection, r.ranAt.Seconds())
	}
	r.ranAt = w.Now
	w.judgeLateness(r, s)
}

// judgeReply reports whether a line is the reply that the client is due.
func (w *world) judgeReply(c *connection, line []byte) bool {
	if len(c.pending) == 0 || string(line) != "+"+strconv.Itoa(c.pending[0].number)+"\n" {
		w.fail(once, "%v gets %.40q, which is not its next reply", c, line)
		return false
	}
	if r := c.pending[0]; r.ranAt == 0 && c.client.kind != subscriber {
		w.fail(once, "%v gets a reply to request %d, which has not run", c, r.number)
	}
	w.count(answered)
	return true
}

// judgeService finds a client that is kept waiting although its front port has a way to the primary.
func (w *world) judgeService(c *connection) {
	if c.far.repetitions > 0 || c.socket.repetitions > 0 || c.socket.isClosed || c.socket.isGone() {
		c.delayedAt = w.Now // The client's own connection is at fault.
	}
	waited := min(w.Now-max(c.waitsSince, c.delayedAt), c.via.standing.hindered.freeFor(w.Now))
	if waited > recoveryMax {
		w.fail(once, "%v has waited for %v, in which %v has had a way to the primary", c, waited, c.via)
	}
}

// judgeEnd is called when a front port ends a client's connection.
func (w *world) judgeEnd(c *connection) {
	s := &c.via.standing
	switch {
	case c.far.hungUpAt != 0, c.wasDismissed, c.isDisplaced, c.hasSeenTwoCrashes():
	case s.troubled.freeFor(w.Now) > w.shape.wait():
		w.fail(once, "%v closes %v in no more than a fault of the fleet: %v", c.via, c, c.words)
	default:
		w.judgeRelease(c)
	}
}

// hasSeenTwoCrashes reports whether a request has been outstanding in two crashes, and so may be their cause. The front
// port learns of a crash only when it is over.
func (c *connection) hasSeenTwoCrashes() bool {
	crashes := c.via.standing.shard.crashes
	return len(c.pending) > 0 && len(crashes) >= 2 && c.pending[0].sentAt < crashes[len(crashes)-2]+time.Second
}
