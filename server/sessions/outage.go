package sessions

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
)

// outage is a time in which a primary in strict mode does not serve. Sessions with crash protection wait, each for as
// long as its front port allows, and are then refused like all other clients.
type outage struct {
	// number counts the outages, and so identifies the current one.
	number uint32
	// lookMs is when the crash-protected sessions are next checked for having waited too long. It is 0 while the server
	// serves.
	lookMs clock.Instant
	// isLong is true once the server has begun to refuse commands in this outage.
	isLong bool
}

// outageLookMs is the interval between checks of the crash-protected sessions while the primary does not serve.
const outageLookMs = 100

// watchOutage ends crash protection for the sessions that have waited their full WaitMs for the primary to serve, so
// that their commands are refused. It returns when it must run next, or 0.
func (c *Protector) watchOutage(nowMs clock.Instant) (nextMs clock.Instant) {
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
	refuses, protected := barrier.Refuses(), len(c.protections)
	for _, v := range c.protections {
		if refuses && !o.isLong {
			c.emptyCache(v.client)
		}
		if v.waitedMs(nowMs) >= v.client.Kept.WaitMs && refuses && !v.client.Executing {
			v.End()
		}
	}
	if len(c.protections) < protected {
		barrier.Reconsider()
	}
	o.isLong, o.lookMs = o.isLong || refuses, nowMs+outageLookMs
	return o.lookMs
}

// emptyCache tells a client that uses client-side caching to empty its cache, as a new primary may be changing the
// keys.
func (c *Protector) emptyCache(cl *session.Client) {
	if t := cl.Tracking; t != nil && t.Redirect == 0 || cl.Kept.Target {
		c.Engine.Front.InvalidateAll(cl)
	}
}

// waitedMs returns how long the session has been waiting in the current outage, or 0 if it waits for nothing.
func (v *protection) waitedMs(nowMs clock.Instant) int64 {
	cl, number := v.client, v.all.outage.number
	if cl.Block == nil && !cl.Listens() && !v.hasUncommitted() {
		return 0
	}
	if v.outage != number || cl.IsCutOff() { // No error would reach the client, and the next primary may have its reply.
		v.outage, v.stalledMs = number, nowMs
	}
	return nowMs.MsSince(v.stalledMs)
}
