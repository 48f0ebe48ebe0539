package core

import (
	"time"

	"valkey/frontend/syncset"
)

// A successor waits until the lease that it has granted is over, so the lease should be no longer than the sentinels
// take to find a primary down. This file chooses the length that a primary asks for. Safety does not depend on it,
// since every grant states its own length.

// hintLasts outlasts several of a sentinel's questions.
const hintLasts = 2 * syncset.Lease

// hint is the shortest lease that a sentinel has lately suggested.
type hint struct {
	length time.Duration
	until  time.Duration
}

// Hinted notes the lease that a sentinel's order suggests, or 0 for none.
func (s *Server) Hinted(length, now time.Duration) {
	if length > 0 && length <= s.Hint(now) {
		s.hint = hint{max(length, syncset.LeaseMin), now + hintLasts}
	}
}

// Hint is the lease that suits the sentinels.
func (s *Server) Hint(now time.Duration) time.Duration {
	if now < s.hint.until {
		return s.hint.length
	}
	return syncset.Lease
}

const (
	// beatsPerLease is how many beats are sent in the length that they ask for.
	beatsPerLease = 4
	// forgetting is how many times slower than the clock a lengthened lease shrinks again.
	forgetting = 5
)

// BeatPeriod is the time from a beat that has asked for a length to the next one.
func BeatPeriod(length time.Duration) time.Duration { return length / beatsPerLease }

// Pace lengthens the lease for one replica whose answers come late, because it is far away or either end is busy.
type Pace struct {
	lastSent time.Duration // The last beat that was answered was sent then. It is 0 before the first.
	needed   time.Duration // A lease of this length would have covered the recent answers with room to spare.
}

// Answered notes that the beat that was sent at a time has been answered now. The lease of the beat before it had to
// last until then.
func (p *Pace) Answered(sent, now time.Duration) {
	previous := p.lastSent
	if previous == 0 {
		previous = sent - (now - sent) // The next answer will take as long again.
	}
	p.needed = min(max((now-previous)*3/2, p.needed-(sent-previous)/forgetting), syncset.Lease)
	p.lastSent = sent
}

// Length is what the next beat asks for, in whole milliseconds.
func (p *Pace) Length(hint time.Duration) time.Duration {
	return max(hint, p.needed).Truncate(time.Millisecond)
}

// AckLease is what an acknowledgement grants if the last beat, which asked for a length, came at a time; that is 0 if
// none has. It is short only while beats ask for that: an older primary takes every grant for a full one, and probes
// alone are too rare to renew a short one.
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

// Acknowledge grants a lease for an acknowledgement of the data, and returns the length that it has to state. One that
// covers no new byte renews no later probe than the last did, so it repeats that one's length and binds the server no
// further. A replica therefore owes nothing to a restarted primary, which sends nothing.
func (s *Server) Acknowledge(d Data, lease, now time.Duration) time.Duration {
	if last := s.acked; last.lease != 0 && last.set == d.Last.Number && last.offset == d.Offset {
		return last.lease
	}
	s.acked = ack{d.Last.Number, d.Offset, lease}
	s.Grant(now + lease)
	return lease
}
