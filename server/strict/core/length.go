package core

import (
	"time"

	"valkey/protocol/syncset"
)

// A replica that is promoted must first wait out the lease that it has granted to the old primary, so the lease should
// be no longer than the sentinels take to find a primary down. This file chooses the length that a primary asks for.
// Safety does not depend on it, since every grant states its own length.

const (
	// beatsPerLease is how many heartbeats are sent during one lease length.
	beatsPerLease = 4
	// forgetting sets how fast a lengthened lease shrinks again: by 1/forgetting of the time that passes.
	forgetting = 5
)

// BeatPeriod returns the interval between heartbeats that ask for a lease of the given length.
func BeatPeriod(length time.Duration) time.Duration { return length / beatsPerLease }

// Pace lengthens the lease for one replica whose answers come late, because it is far away or either end is busy.
type Pace struct {
	// lastSent is when the last heartbeat that the replica answered was sent, or 0 before the first.
	lastSent time.Duration
	// needed is a lease length that, with a margin, would not have run out while waiting for the replica's recent answers.
	needed time.Duration
	// roundTrip is how long the last answer took, and usual the lesser of that and the one before.
	roundTrip, usual time.Duration
}

// Answered records that the replica answered, at time now, the heartbeat that was sent at time sent. To avoid a lapse,
// the lease from the previous heartbeat had to last until now.
func (p *Pace) Answered(sent, now time.Duration) {
	previous := p.lastSent
	if previous == 0 {
		previous = sent - (now - sent) // There is no previous beat, so assume that the next answer takes as long again.
		p.roundTrip = now - sent
	}
	p.needed = min(max((now-previous)*3/2, p.needed-(sent-previous)/forgetting), syncset.Lease)
	p.lastSent = sent
	p.usual = min(p.roundTrip, now-sent)
	p.roundTrip = now - sent
}

// Length returns the lease length for the next heartbeat to ask for, in whole milliseconds. It is at least hint, the
// length that the sentinels suggest. A long lease delays the failover after a crash, so only a replica that is always
// late gets more than a third of silence.
func (p *Pace) Length(hint, silence time.Duration) time.Duration {
	return max(hint, min(p.needed, max(silence/3, beatsPerLease*p.usual))).Truncate(time.Millisecond)
}

// AckLease returns the lease length that a replica's acknowledgement grants. asked is the length requested by the
// primary's last heartbeat, which arrived at askedAt (0 if none has). Without a recent heartbeat the full length is
// granted: a primary of an older release assumes that every grant is full, and a primary's other probes are too rare to
// renew a short lease.
func AckLease(asked, askedAt, now time.Duration) time.Duration {
	if askedAt == 0 || now-askedAt > syncset.Lease {
		return syncset.Lease
	}
	return asked
}

// ack is an acknowledgement that a replica has made.
type ack struct {
	set    syncset.Number
	offset int64
	lease  time.Duration
}

// Acknowledge grants the primary a lease as this replica acknowledges its position d, and returns the length that the
// acknowledgement must state. If d has not advanced, the acknowledgement answers no new probe and cannot extend the
// primary's lease, so it repeats the last length and makes no new promise. A replica therefore need not wait out a
// lease for a restarted primary, which sends nothing.
func (s *Server) Acknowledge(d Data, lease, now time.Duration) time.Duration {
	if last := s.acked; last.lease != 0 && last.set == d.Last.Number && last.offset == d.Offset {
		return last.lease
	}
	s.acked = ack{d.Last.Number, d.Offset, lease}
	s.Grant(now + lease)
	return lease
}
