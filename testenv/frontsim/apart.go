package frontsim

import (
	"slices"
	"time"
)

// This file judges that trouble in one shard delays no other.

// replyMax is how long a write may take on a healthy path. The first of a connection may need a link and a session,
// which are a few round trips.
func (s *shape) replyMax() time.Duration { return 12*s.latency + 2*s.commitMax + 20*time.Millisecond }

// judgeDelay is called when a client has the reply to its oldest request, or gives up on it.
func (w *world) judgeDelay(c *connection) {
	if !w.shape.isCluster || len(c.pending) == 0 || c.client.kind == worker || c.client.kind == subscriber {
		return
	}
	r := c.via
	took := w.Now - c.pending[0].sentAt
	isOwnFault := c.socket.hasRepeated || c.far.hasRepeated || c.wasDismissed
	if isOwnFault || r.standing.calmFor() < took+recoveryMax {
		return
	}
	if slices.ContainsFunc(r.ports, func(other *servicePort) bool { return other.standing.calmFor() <= took }) {
		w.count(servedBesideTrouble)
	}
	if took > w.shape.replyMax() {
		w.fail(shardsApart, "%v has waited %v for request %d at %v, although nothing is wrong with %v", c, took,
			c.pending[0].number, r, r.standing.shard)
	}
}
