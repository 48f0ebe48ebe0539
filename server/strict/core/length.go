package core

import (
	"time"

	"valkey/frontend/syncset"
)

// A successor waits until the lease that it has granted is over, so the lease should be no longer than the sentinels
// take to find a primary down. This file chooses the length that a primary asks for. Safety does not depend on it,
// since every grant states its own length.

// hintLasts is how long a hint stays valid. It spans several of a sentinel's periodic orders.
const hintLasts = 2 * syncset.Lease

// hint is the shortest lease length that a sentinel has recently suggested, and when that suggestion expires.
type hint struct {
	length time.Duration
	until  time.Duration
}

// Hinted records the lease length that a sentinel's order suggests. A length of 0 means no suggestion.
func (s *Server) Hinted(length, now time.Duration) {
	if length > 0 && length <= s.Hint(now) {
		s.hint = hint{max(length, syncset.LeaseMin), now + hintLasts}
	}
}

// Hint returns the shortest lease length that a sentinel has recently suggested, or else the full syncset.Lease.
func (s *Server) Hint(now time.Duration) time.Duration {
	if now < s.hint.until {
		return s.hint.length
	}
	return syncset.Lease
}

const (
	// beatsPerLease is how many beats are sent during one lease length.
	beatsPerLease = 4
	// forgetting sets how fast a lengthened lease shrinks again: by 1/forgetting of the time that passes.
	forgetting = 5
)

// BeatPeriod returns the interval between beats that ask for a lease of the given length.
func BeatPeriod(length time.Duration) time.Duration { return length / beatsPerLease }

// Pace lengthens the lease for one replica whose answers come late, because it is far away or either end is busy.
type Pace struct {
	// lastSent is when the last answered beat was sent, or 0 before the first.
	lastSent time.Duration
	// needed is a lease length that would have covered the recent answers with a margin.
	needed time.Duration
}

// Answered records that the beat sent at time sent was answered at time now. To avoid a lapse, the previous beat's
// lease had to last until now.
func (p *Pace) Answered(sent, now time.Duration) {
	previous := p.lastSent
	if previous == 0 {
		previous = sent - (now - sent) // There is no previous beat, so assume that the next answer takes as long again.
	}
	p.needed = min(max((now-previous)*3/2, p.needed-(sent-previous)/forgetting), syncset.Lease)
	p.lastSent = sent
}

// Length returns the lease length for the next beat to ask for, in whole milliseconds. It is at least hint.
func (p *Pace) Length(hint time.Duration) time.Duration {
	return max(hint, p.needed).Truncate(time.Millisecond)
}

// AckLease returns the lease length that a replica's acknowledgement grants. The last beat asked for the length asked,
// and arrived at askedAt (0 if none has). The lease is short only while recent beats ask for that: an older primary
// takes every grant for a full one, and probes alone are too rare to renew a short one.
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

// Acknowledge grants a lease for a replica's acknowledgement of d, and returns the length that the acknowledgement must
// state. If d has not advanced, the acknowledgement covers no new probe and cannot extend the primary's lease, so it
// repeats the last length and binds this server no further. A replica therefore need not wait for a restarted primary,
// which sends nothing.
func (s *Server) Acknowledge(d Data, lease, now time.Duration) time.Duration {
	if last := s.acked; last.lease != 0 && last.set == d.Last.Number && last.offset == d.Offset {
		return last.lease
	}
	s.acked = ack{d.Last.Number, d.Offset, lease}
	s.Grant(now + lease)
	return lease
}
