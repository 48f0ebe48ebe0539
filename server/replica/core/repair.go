package core

import (
	"time"

	"valkey/internal/backoff"
)

// Repairs paces the full syncs that a replica takes because a command of its primary has failed on it. The first one is
// due at once. If the failure keeps coming back, they get rarer, as each costs the primary a snapshot.
type Repairs struct {
	// last is when the last repair (a full sync after a failed command) began.
	last time.Duration
	// pause is the minimum time between the starts of two repairs (full syncs after a failed command). It is 0 before the
	// first repair.
	pause time.Duration
}

// pauseRange holds the first and the longest pause between two repairs (full syncs after a failed command).
type pauseRange struct{ first, longest time.Duration }

var (
	strictPauses = pauseRange{250 * time.Millisecond, 4 * time.Second} // writes may be waiting for this replica
	asyncPauses  = pauseRange{time.Minute, time.Hour}
)

// Begin reports whether a repair is due, and notes that it begins if so.
func (r *Repairs) Begin(now time.Duration, strict bool) bool {
	pauses := asyncPauses
	if strict {
		pauses = strictPauses
	}
	since := now - r.last
	if since < min(r.pause, pauses.longest) {
		return false
	}
	if healed := since > 2*pauses.longest; healed {
		r.pause = 0
	}
	r.last, r.pause = now, backoff.Next(r.pause, pauses.first, pauses.longest)
	return true
}
