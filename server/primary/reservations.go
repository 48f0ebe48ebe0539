package primary

import (
	"fmt"
	"time"

	"valkey/internal/clock"
)

// A replica may take its snapshot over a connection of its own, and follow the stream over the other one meanwhile.
// It asks for the stream when it has been told, on the connection of the snapshot, where that begins; until then the
// stream from there on is kept for it, even if that connection has ended already.

// reservation keeps that stream in the backlog for one replica.
type reservation struct {
	follower *follower     // that gets the snapshot; its reader pins the backlog
	untilMs  clock.Instant // when the reservation ends; 0 while the connection is there
}

// reservationTime is how long a reservation outlives its connection.
const reservationTime = time.Minute

// KeepStreams is DEBUG DELAY-RDB-CLIENT-FREE-SECONDS.
func (p *Primary) KeepStreams(d time.Duration) { p.reservationTime = d }

// AwaitsStream reports whether a client gets a snapshot whose replica has yet to ask for the stream.
func (p *Primary) AwaitsStream(id uint64) bool { return p.reservations[id] != nil }

// Reservations is how many replicas have yet to ask for the stream that is kept for them.
func (p *Primary) Reservations() int { return len(p.reservations) }

// reserve keeps the stream from the offset of a snapshot on, and tells the replica where that is.
func (p *Primary) reserve(f *follower, offset int64) {
	h, id := p.history, f.client.ID
	f.reader = h.Read(offset)
	p.reservations[id] = &reservation{follower: f}
	p.Log.Info().Str("replica", f.Name).Int64("offset", offset).Uint64("client", id).
		Msg("Dual channel sync: reserved the stream for a replica")
	f.outlet.Say(fmt.Sprintf("$ENDOFF:%d %s %d %d\r\n", offset, h.ID(), h.DB(), id))
	h.ForceSelect()
}

// joined ends a reservation: its replica follows the stream. It reports whether there was one.
func (p *Primary) joined(id uint64) bool {
	there := p.reservations[id] != nil
	p.releaseReservation(id)
	return there
}

// postpone lets a reservation outlive its connection for a while. It reports whether there is one.
func (p *Primary) postpone(id uint64) bool {
	r := p.reservations[id]
	if r != nil && r.untilMs == 0 {
		r.untilMs = p.Engine.Now().Add(p.reservationTime)
	}
	return r != nil
}

// releaseReservation ends a reservation, if there is one.
func (p *Primary) releaseReservation(id uint64) {
	r := p.reservations[id]
	if r == nil {
		return
	}
	delete(p.reservations, id)
	p.history.End(r.follower.reader)
	r.follower.reader = nil
}

// expireReservations releases the streams that no replica has asked for in time.
func (p *Primary) expireReservations() {
	for id, r := range p.reservations {
		if r.untilMs > 0 && p.Engine.Now() > r.untilMs {
			// Matched by Valkey's tests: from "Replica main channel" to "grace period".
			p.Log.Info().Int("grace_s", int(p.reservationTime.Seconds())).Uint64("client", id).
				Msg("Dual channel sync: Replica main channel failed to establish PSYNC within the grace period; releasing the " +
					"reserved stream")
			p.releaseReservation(id)
		}
	}
}
