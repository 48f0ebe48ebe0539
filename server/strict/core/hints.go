package core

import (
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/syncset"
)

// The sentinels' questions carry hints: timeouts that follow from their settings, so that servers need none of their
// own. Safety depends on no hint.

// hintLasts is how long a hint stays valid. It spans several of the periodic messages that repeat it.
const hintLasts = 2 * syncset.Lease

// hint is the shortest value that a sentinel has recently suggested for a timeout, and when that suggestion expires.
type hint struct {
	length time.Duration
	until  time.Duration
}

// offer records a suggestion, but of at least floor. A length of 0 means none.
func (h *hint) offer(length, floor, now time.Duration) {
	if length > 0 && length <= h.or(length, now) {
		*h = hint{max(length, floor), now + hintLasts}
	}
}

// or returns the suggestion, or fallback if none is valid.
func (h *hint) or(fallback, now time.Duration) time.Duration {
	if h.length != 0 && now < h.until {
		return h.length
	}
	return fallback
}

// Hinted records the hints in a sentinel's order.
func (s *Server) Hinted(o syncset.Order, now time.Duration) {
	s.lease.offer(o.Hint, syncset.LeaseMin, now)
	s.silence.offer(o.Silence, timers.SilenceMin, now)
	s.health.advised(o.Advice, now)
}

// Hint returns the shortest lease length that a sentinel has recently suggested, or else the full syncset.Lease.
func (s *Server) Hint(now time.Duration) time.Duration { return s.lease.or(syncset.Lease, now) }

// Silence returns how soon the sentinels give up a silent primary. A replica may hold clients no longer than that.
func (s *Server) Silence(now time.Duration) time.Duration {
	return s.silence.or(syncset.SilenceMax, now)
}
