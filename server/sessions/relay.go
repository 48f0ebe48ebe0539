package sessions

import (
	"valkey/frontend/session"
	"valkey/server/engine/change"
)

// relay takes a server's Pub/Sub messages while it has receipts. On a primary it gives each local message that a
// crash-protected subscriber needs a place in the stream, and passes it to the [localLog] of every server. It
// implements session.Recorder and effects.Rider.
type relay struct {
	all  *Protector
	open unplaced
	// unsent is the body of the next typeLocal message.
	unsent []byte
}

// unplaced holds the local messages whose effects are not in the stream yet.
type unplaced struct {
	// generation holds, as each message's field ahead, the value that published had when it came.
	generation
	// published counts the published messages since the first local one.
	published int32
	// isHeard is true if a crash-protected session has got one of the messages.
	isHeard bool
	// hasGap is true if a message did not fit.
	hasGap bool
}

// relayedBytes is the size from which a typeLocal message is sent without waiting for the end of the batch.
const relayedBytes = 64 << 10

func (u *unplaced) isEmpty() bool { return len(u.messages) == 0 && !u.hasGap }

// Record implements session.Recorder.
func (r *relay) Record(kind session.Kind, channel, payload []byte) {
	if r.all.backlog.record(kind, channel, payload) && !r.open.isEmpty() {
		r.open.published++
	}
}

// RecordLocal implements session.Recorder.
func (r *relay) RecordLocal(from session.Sources, kind session.Kind, channel, payload []byte, isHeard bool) {
	c, u := r.all, &r.open
	if from&c.local.coverage.sources == 0 || !c.isLeading() || !isHeard && !c.subscribers.awaitsReturn() {
		return
	}
	if u.isEmpty() {
		c.Engine.Effects.SetRider(r)
	}
	u.isHeard = u.isHeard || isHeard
	if m := (message{ahead: u.published, kind: kind, channel: channel, payload: payload}); u.fits(m) {
		u.add(m)
	} else {
		u.hasGap = true
	}
}

// Stranded implements effects.Rider. A PING becomes the effect of a read that a subscriber has heard of. The read then
// gets a receipt as PUBLISH does, so a crash neither repeats it nor loses its message.
func (r *relay) Stranded() {
	if r.open.isHeard && r.all.Engine.Changes.Allows(change.Heartbeat) {
		r.all.probe()
	}
}

// Propagated implements effects.Rider.
func (r *relay) Propagated(start int64) { r.place(max(start, r.all.Engine.History.Offset()-1)) }

// placeLoose places the messages that no effect has followed, unless a running command may still add one.
func (r *relay) placeLoose() {
	if e := r.all.Engine; !r.open.isEmpty() && !e.Busy() && !e.Effects.Held() {
		e.Effects.SetRider(nil)
		r.place(e.History.Offset())
	}
}

func (r *relay) place(offset int64) {
	c, u := r.all, &r.open
	switch {
	case c.local.coverage.sources == 0:
	case u.hasGap:
		next := c.local.coverage
		next.dropBefore(offset + 1)
		r.setCoverage(next)
	default:
		for i := range u.messages {
			m := u.at(i)
			m.offset, m.ahead = offset, u.published-m.ahead
			c.local.add(m)
			if r.unsent = appendLocal(r.unsent, m); len(r.unsent) >= relayedBytes {
				r.send()
			}
		}
	}
	c.subscribers.noteMessages(offset, u.bytes())
	if u.bytes() > relayedBytes {
		u.generation = generation{}
	}
	*u = unplaced{generation: u.emptied(0)}
}

// send gives the replicas the placed messages that they lack.
func (r *relay) send() {
	if len(r.unsent) == 0 {
		return
	}
	r.all.SendOutOfBand(typeLocal, r.unsent)
	if r.unsent = r.unsent[:0]; cap(r.unsent) > 2*relayedBytes { // A long message is sent without a copy.
		r.unsent = nil
	}
}

// setCoverage changes the coverage of every server's log.
func (r *relay) setCoverage(next coverage) {
	if c := r.all; next != c.local.coverage {
		r.send()
		c.local.setCoverage(c.Engine, next)
		c.SendOutOfBand(typeCoverage, encodeCoverage(next))
	}
}
