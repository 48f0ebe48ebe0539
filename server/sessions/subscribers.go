package sessions

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/change"
	"valkey/server/sessions/receipts"
)

// subscribers is a primary's view of the crash-protected subscribers that may get local messages. It decides what the
// [localLog] covers, and keeps their recovery points within that.
//
// While all of them are connected, only the messages that one of them gets are kept. The channels of an absent one are
// unknown, so all messages are kept until it has had time to return.
type subscribers struct {
	all *Protector
	// latest is the offset that a new recovery point must exceed: that of the last message, absence or new source.
	latest int64

	// absentAt is the offset at which a subscriber was last lost, and so bounds its recovery point.
	absentAt int64
	// returnMs is when absent subscribers are given up, or 0 if there are none.
	returnMs clock.Instant
	// absent has their keys. The zero key stands for all subscribers of a former primary, and for any beyond absentMax.
	absent map[receipts.Key]bool

	// sources are the server's sources at the last review, and bytes is the size of the messages since then.
	sources  session.Sources
	bytes    int
	reviewMs clock.Instant
}

const (
	// returnWaitMs is how long a serving primary keeps all local messages for a subscriber that is absent.
	returnWaitMs = 2 * generationMs
	absentMax    = 1 << 14
	// Quiet subscribers get new recovery points after so much time or traffic, well before a log drops their old ones.
	reviewEveryMs    = generationMs / 3
	reviewEveryBytes = generationBytes / 4
)

func (a *subscribers) awaitsReturn() bool { return a.returnMs != 0 }

func (a *subscribers) noteMessages(offset int64, bytes int) {
	a.latest = max(a.latest, offset)
	a.bytes += bytes
}

// noteAbsence is called when a subscriber has lost its connection or its primary, and may recover here.
func (a *subscribers) noteAbsence(key receipts.Key) {
	e := a.all.Engine
	if !a.awaitsReturn() {
		a.absent = map[receipts.Key]bool{}
	} else if len(a.absent) >= absentMax {
		key = receipts.Key{}
	}
	a.absent[key] = true
	a.absentAt, a.returnMs = e.History.Offset(), e.Now()+returnWaitMs
	a.latest = a.absentAt
}

// release stops waiting for a session that its front port has finished with, as it says just after a client has left.
func (a *subscribers) release(key receipts.Key) {
	delete(a.absent, key)
	if len(a.absent) == 0 {
		a.returnMs = 0
	}
}

// inherit takes over the former primary's log. It gives up the sources that this server lacks, so their subscribers are
// closed instead of waiting in vain.
func (a *subscribers) inherit() {
	c := a.all
	*a = subscribers{all: c}
	c.cutLocal()
	next := c.local.coverage
	next.sources &= c.Engine.Front.Sources()
	c.local.setCoverage(c.Engine, next)
	if next.sources != 0 {
		a.noteAbsence(receipts.Key{})
		// A replica that is linked already may lack earlier messages.
		next.dropBefore(a.absentAt)
		c.SendOutOfBand(typeCoverage, encodeCoverage(next))
	}
}

// enroll records in a session's state which sources it depends on, and makes the logs cover them.
func (a *subscribers) enroll(cl *session.Client) {
	c := a.all
	cl.Kept.Sources = cl.Subs.Sources() & c.Engine.Front.Sources()
	if cl.Kept.Sources&^c.local.coverage.sources != 0 && c.isLeading() {
		a.latest = c.Engine.History.Offset()
		next := c.local.coverage
		next.add(cl.Kept.Sources, a.latest)
		c.relay.setCoverage(next)
	}
}

// prepareBoundary makes the stream's end a valid recovery point for a subscriber, by adding a PING if a local message
// is still waiting for the next byte. It reports false if the stream must not grow, as during a pause.
func (a *subscribers) prepareBoundary(cl *session.Client) bool {
	c := a.all
	a.enroll(cl)
	if cl.Kept.Sources == 0 {
		return true
	}
	c.relay.placeLoose()
	if a.latest < c.Engine.History.Offset() {
		return true
	}
	if !c.Engine.Changes.Allows(change.Heartbeat) {
		return false
	}
	c.probe()
	cl.Wake() // This batch may have fed the replicas already, so cause another.
	return true
}

// step runs at the end of a primary's batch.
func (a *subscribers) step(nowMs clock.Instant) {
	c := a.all
	sources := c.Engine.Front.Sources()
	if a.awaitsReturn() && !c.mayRecover() {
		a.returnMs = nowMs + returnWaitMs
	}
	if sources == a.sources && (sources == 0 || nowMs < a.reviewMs && a.bytes < reviewEveryBytes) {
		return
	}
	a.sources, a.bytes = sources, 0
	a.reviewMs = nowMs + reviewEveryMs
	needed, next := a.renewPoints(), c.local.coverage
	if a.awaitsReturn() && nowMs >= a.returnMs {
		a.returnMs = 0
		next.dropBefore(a.absentAt + 1)
	}
	if a.awaitsReturn() {
		needed = sources
	}
	next.sources &= needed
	c.relay.setCoverage(next)
}

// renewPoints asks for new recovery points in place of outdated ones. It returns the sources that subscribers need.
func (a *subscribers) renewPoints() (needed session.Sources) {
	mayProbe := a.all.Engine.Changes.Allows(change.Heartbeat)
	for _, v := range a.all.protections {
		sources := v.client.Subs.Sources() & a.sources
		needed |= sources
		if sources != v.client.Kept.Sources || sources != 0 && v.lastOffset <= a.latest && mayProbe {
			v.owesBoundary = true
			v.client.Wake()
		}
	}
	return needed
}
