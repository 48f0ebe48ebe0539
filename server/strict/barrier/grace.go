package barrier

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/waiting"
)

// graceMs is how long the grace period lasts, in which new clients wait instead of being refused. It is just below
// go-redis's read timeout (3 s by default in older releases), after which that library repeats a command. So go-redis
// does not give up on a command just as it runs.
const graceMs = 2900

// grace is the period just after a primary has begun to refuse and disconnect its clients. A client that connects then
// was sent back by a sentinel that knows no successor yet. Another refusal would gain it nothing, and makes some worker
// programs exit, so its commands wait instead.
type grace struct {
	// lastID is the highest id among the clients that were connected before the grace period began.
	lastID  uint64
	untilMs clock.Instant
}

// followAccess begins or ends the grace period, in which new clients wait instead of being refused. It must be called
// before b.access changes to a.
func (b *Barrier) followAccess(a Access) {
	front := &b.server.Front
	switch {
	case !a.Fenced:
		b.server.States.Set(b.graced, false)
	case b.on() && b.access.Refusal == nil:
		b.grace = grace{lastID: front.Clients.LastID(), untilMs: front.Now() + graceMs}
		b.server.States.Set(b.graced, true)
	}
}

// hasGrace reports whether cl connected during the current grace period, so that its commands wait instead of being
// refused. It is false for a session that a proxy keeps across failovers.
func (b *Barrier) hasGrace(cl *session.Client) bool {
	return b.server.States.Any(b.graced) && cl.ID > b.grace.lastID && cl.Kept == nil
}

// endGrace ends the grace period when its time is up, so that the commands that waited during it are refused.
func (b *Barrier) endGrace(waiting.Run) (nextMs clock.Instant, more bool) {
	if b.server.Front.Now() < b.grace.untilMs {
		return b.grace.untilMs, false
	}
	b.server.States.Set(b.graced, false)
	b.server.Pauses.Recheck()
	return 0, true
}
