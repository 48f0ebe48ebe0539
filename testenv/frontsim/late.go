package frontsim

import (
	"slices"
	"time"
)

// This file judges clause 2: the request of a client that has left does not run after an outage.

const (
	// outageMin is the contract's shortest outage.
	outageMin = time.Second
	// firstPacketMax is how long a front port may take to send the first packet for a request. An outage that is over by
	// then has not touched the request.
	firstPacketMax = 25 * time.Millisecond
	// waitedMin is the contract's wait from which a client that leaves has given up, with room for the network's jitter.
	waitedMin = 150*time.Millisecond + firstPacketMax
	// lookPauseMax is how often a front port looks at a link, at least.
	lookPauseMax = 250 * time.Millisecond
)

// sees returns when a front port sees what has arrived at a time. A process that is stalled sees nothing.
func (s *standing) sees(at time.Duration) time.Duration {
	for _, stall := range s.stalled {
		if stall.from <= at && at < stall.to {
			at = stall.to
		}
	}
	return at
}

// judgeLateness is called when r runs.
func (w *world) judgeLateness(r *request, on *server) {
	c, s := r.connection, &r.connection.via.standing
	leftAt := s.sees(c.far.hungUpAt)
	// A packet that is on the wire cannot be called back.
	if c.far.hungUpAt == 0 || r.reachedAt != 0 && r.reachedAt <= leftAt+turnTime+w.shape.latency {
		return
	}
	heldUp := func(o span) bool {
		o.to = min(o.to, w.Now)
		least := outageMin
		if leftAt-s.sees(c.far.heardAt) < waitedMin { // It has sent and closed.
			o.from = max(o.from, c.far.heardAt)
			least = max(outageMin, w.shape.settings.RecoverWithin*2/3) + lookPauseMax
		}
		isOutage := o.to-o.from-s.stalled.within(o) >= least
		return isOutage && o.to > s.sees(c.far.heardAt)+firstPacketMax && o.from < r.reachedAt
	}
	if i := slices.IndexFunc(s.outages, heldUp); i >= 0 {
		o := s.outages[i]
		w.fail(notLate, "%v runs request %d of %v, sent at %.3f. %v saw that client leave at %.3f, and the request "+
			"arrived at %.3f, after the outage from %.3f to %.3f", on.machine, r.number, c, r.sentAt.Seconds(), c.via,
			leftAt.Seconds(), r.reachedAt.Seconds(), o.from.Seconds(), o.to.Seconds())
	}
}

// noteDeparture counts the premise of judgeLateness.
func (w *world) noteDeparture(c *connection) {
	if len(c.pending) > 0 && c.pending[0].reachedAt == 0 && c.via.standing.outages.holds() {
		w.count(leftInOutage)
	}
}

// serviceMax is how soon the request of a client that has sent and closed must run.
const serviceMax = time.Second

// expectService is called for a request whose client closes at once.
func (w *world) expectService(r *request) {
	c := r.connection
	w.After(serviceMax, func() {
		hasArrived := c.far.hungUpAt != 0 && c.far.hungUpAt <= r.sentAt+2*w.shape.latency && c.far.received > 0
		if !hasArrived || c.wasDismissed || c.via.standing.calmFor() < serviceMax+recoveryMax {
			return
		}
		w.count(sentAndClosed)
		if r.ranAt == 0 {
			w.fail(notLate, "%v has sent request %d and closed on a healthy path, and %v has not served it", c, r.number,
				c.via)
		}
	})
}
