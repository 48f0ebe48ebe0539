package sessions

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
)

// outage is a time in which a primary in strict mode does not serve. Its covered sessions wait, each for as long as its
// front port allows, and are then refused like all other clients.
type outage struct {
	number uint32        // It counts the outages.
	lookMs clock.Instant // The sessions are next looked at then. It is 0 while the server serves.
	isLong bool          // The server has begun to refuse commands.
}

// outageLookMs is the time between two looks at all covered sessions.
const outageLookMs = 100

// watchOutage ends the covers of the sessions that have waited long enough. It returns when it has to run next, or 0.
func (c *Coverage) watchOutage(nowMs clock.Instant) (nextMs clock.Instant) {
	o, barrier := &c.outage, c.barrier()
	switch {
	case barrier.Serves():
		o.lookMs = 0
		return 0
	case o.lookMs == 0:
		*o = outage{number: o.number + 1, lookMs: nowMs + outageLookMs}
	}
	if nowMs < o.lookMs {
		return o.lookMs
	}
	refuses, covered := barrier.Refuses(), len(c.covers)
	for _, v := range c.covers {
		if refuses && !o.isLong {
			c.emptyCache(v.client)
		}
		if v.waitedMs(nowMs) >= v.client.Kept.WaitMs && refuses && !v.client.Executing {
			v.End()
		}
	}
	if len(c.covers) < covered {
		barrier.Reconsider()
	}
	o.isLong, o.lookMs = o.isLong || refuses, nowMs+outageLookMs
	return o.lookMs
}

// emptyCache invalidates what a client has cached, as a successor may be changing it.
func (c *Coverage) emptyCache(cl *session.Client) {
	if t := cl.Tracking; t != nil && t.Redirect == 0 || cl.Kept.Target {
		c.Engine.Front.InvalidateAll(cl)
	}
}

// waitedMs is how long a session has been waiting for something in the present outage.
func (v *cover) waitedMs(nowMs clock.Instant) int64 {
	cl, number := v.client, v.all.outage.number
	if cl.Block == nil && !cl.Listens() && !v.hasUncommitted() {
		return 0
	}
	if v.outage != number {
		v.outage, v.stalledMs = number, nowMs
	}
	return nowMs.MsSince(v.stalledMs)
}
