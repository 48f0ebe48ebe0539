package frontsim

import "time"

// This file judges clause 3: a client that may have somewhere else to go is let go, and any other waits.

// noticeMax is the time beyond the wait in which a front port may notice that it has passed.
const noticeMax = time.Second

// judgeWait is called for a client that waits for a reply or a message.
func (w *world) judgeWait(c *connection) {
	s := &c.via.standing
	waited := min(s.wayless.heldFor(w.Now), s.stalled.freeFor(w.Now), w.Now-max(c.waitsSince, c.delayedAt))
	switch {
	case waited <= w.shape.wait()+noticeMax:
	case c.waitsOutOutages():
		w.count(waitedOut)
	default:
		w.fail(notTrapped, "%v has held %v for %v without a way to a primary", c.via, c, waited)
	}
}

// judgeRelease is called when a front port that has had trouble of its own ends a connection that nobody else has.
func (w *world) judgeRelease(c *connection) {
	s, wait := &c.via.standing, w.shape.wait()
	// The wait may have passed in several faults, each of which has taken a while to get over.
	lost := s.troubled.within(span{w.Now - wait, w.Now})
	switch {
	case s.isRefused() || s.switchedAt != 0 && c.far.openedAt < s.switchedAt: // Waiting would not help.
	case c.waitsOutOutages() && c.hasSomethingToWaitFor():
		w.fail(notTrapped, "%v closes %v, which should wait the outage out: %v", c.via, c, c.words)
	case lost < wait/4 && s.hasChosen:
		w.fail(notTrapped, "%v closes %v after only %v of trouble: %v", c.via, c, lost, c.words)
	default:
		w.count(freed)
	}
}

// hasSomethingToWaitFor reports whether a TCP connection of the client's own would still be open, or a server may have
// run its request. Any other client is in the position of a new one.
func (c *connection) hasSomethingToWaitFor() bool {
	isSevered := max(c.severedAt, c.via.standing.severedAt) >= c.servedAt
	return c.servedAt != 0 && !c.isHandedOver && (!isSevered || len(c.pending) == 0 || c.pending[0].reachedAt != 0)
}

// isRefused reports whether the front port's trouble is more than an outage.
func (s *standing) isRefused() bool {
	return s.shard.isGone() || s.mayHangUp || s.refused.freeFor(s.of.w.Now) < time.Second
}
