package observe

import (
	"maps"
	"slices"
	"time"
)

// Resume polls every instance again after this process was stalled for the given time. That time is taken out of
// each instance's silence, since the instance may have stood still too. Silence from before the stall still counts, so
// a sentinel that stalls again and again finds a dead primary down.
func (w *World) Resume(stall time.Duration) {
	for _, id := range slices.Sorted(maps.Keys(w.Links)) {
		l := w.Links[id]
		if l.PingSince != 0 {
			l.PingSince += stall
		}
		if s := l.Server(); s != nil {
			s.InfoSent = 0
			if s.liveness != nil && s.liveness.heardAt != 0 {
				s.liveness.heardAt += stall
			}
		}
		l.staleBelow = w.Number()
		if l.Up() && !l.Full() {
			l.ping()
		}
		l.redial()
	}
}

// HeardSince reports whether every instance has answered a question, or failed a dial, that began after the Resume at
// the time resumed. Replies that have waited in a socket during the stall do not count.
func (w *World) HeardSince(resumed time.Duration) bool {
	for _, l := range w.Links {
		s := l.Server()
		answered := l.lastReplied > l.staleBelow && (s == nil || s.InfoAsked >= resumed)
		unreachable := !l.Up() && l.failedDialAt >= resumed
		if !answered && !unreachable {
			return false
		}
	}
	return true
}
