package barrier

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/waiting"
)

// graceMs is how long a grace lasts. It is below the read timeout of go-redis, which repeats a command after it:
// 3 s by default in older releases. So that library does not give up on a command just as it runs.
const graceMs = 2900

// grace is the time after a primary has begun to send its clients away. A client that connects then was sent back by a
// sentinel, which knows no successor yet. A refusal would gain it nothing, and ends some workers, so its commands wait.
type grace struct {
	lastID  uint64 // Clients up to this id were connected before.
	untilMs clock.Instant
}

// followAccess begins or ends the grace, before the access changes to a.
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

// hasGrace reports whether a client has connected during the grace.
func (b *Barrier) hasGrace(cl *session.Client) bool {
	return b.server.States.Any(b.graced) && cl.ID > b.grace.lastID && cl.Kept == nil
}

// endGrace has the commands that wait refused, once the grace is over.
func (b *Barrier) endGrace(waiting.Run) (nextMs clock.Instant, more bool) {
	if b.server.Front.Now() < b.grace.untilMs {
		return b.grace.untilMs, false
	}
	b.server.States.Set(b.graced, false)
	b.server.Pauses.Recheck()
	return 0, true
}
