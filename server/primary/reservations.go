package primary

import (
	"fmt"
	"time"

	"valkey/internal/clock"
)

// In a dual-channel full sync, a replica takes its snapshot over a second connection, and meanwhile receives the stream
// over its main connection. It learns the snapshot's offset on the second connection, and then asks for the stream from
// there. Until it does, the primary keeps that part of the stream, even if the second connection has already closed.

// reservation keeps the stream in the backlog for a replica in a dual-channel sync, until the replica asks for it.
type reservation struct {
	// follower is the connection that gets the snapshot. Its stream reader keeps the backlog from being trimmed.
	follower *follower
	// untilMs is when the reservation expires. It is 0 while the snapshot connection is open.
	untilMs clock.Instant
}

// reservationTime is how long the backlog reserved for a dual-channel sync is kept after its snapshot connection has
// closed.
const reservationTime = time.Minute

// KeepStreams sets how long the backlog reserved for a dual-channel sync outlives its snapshot connection, for DEBUG
// DELAY-RDB-CLIENT-FREE-SECONDS.
func (p *Primary) KeepStreams(d time.Duration) { p.reservationTime = d }

// AwaitsStream reports whether the client with this id is the snapshot connection of a replica that has yet to ask for
// the stream.
func (p *Primary) AwaitsStream(id uint64) bool { return p.reservations[id] != nil }

// Reservations is how many replicas have yet to ask for the stream that is kept for them.
func (p *Primary) Reservations() int { return len(p.reservations) }

// reserve keeps the stream from offset on, where the snapshot of a dual-channel sync is taken, and sends the replica
// that offset.
func (p *Primary) reserve(f *follower, offset int64) {
	h, id := p.history, f.client.ID
	f.reader = h.Read(offset)
	p.reservations[id] = &reservation{follower: f}
	p.Log.Info().Str("replica", f.Name).Int64("offset", offset).Uint64("client", id).
		Msg("Dual channel sync: reserved the stream for a replica")
	f.outlet.Say(fmt.Sprintf("$ENDOFF:%d %s %d %d\r\n", offset, h.ID(), h.DB(), id))
	h.ForceSelect()
}

// joined releases the backlog reserved for the dual-channel sync with snapshot connection id, because its replica has
// asked for the stream. It reports whether there was a reservation.
func (p *Primary) joined(id uint64) bool {
	there := p.reservations[id] != nil
	p.releaseReservation(id)
	return there
}

// postpone starts the expiry timer of the backlog reserved for a dual-channel sync whose snapshot connection, id, has
// closed. It reports whether there is such a reservation.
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

// expireReservations releases the backlog reserved for dual-channel syncs whose replica has not asked for the stream in
// time.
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
