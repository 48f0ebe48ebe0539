package strict

import (
	"time"

	"valkey/protocol/keep"
	"valkey/server/engine"
)

// slowCallTime is how long a turn must last before the beats name its call. It exceeds slowRequestTime, since the blame
// falls on every client that sends the same call.
const slowCallTime = 750 * time.Millisecond

// A call stays blamed for 1/lingerDivisor of its length after it has ended, since the sentinels may have given the
// primary up just before.
const lingerDivisor = 5

// slowCallWatch finds the call to blame among all clients. Like slowRequestWatch, it measures time in heartbeats.
type slowCallWatch struct {
	// turns has an element for each of the engine's activities.
	turns []slowRequestWatch
	// blamed counts for another lasts.
	blamed keep.SlowCall
	lasts  time.Duration
}

// look records what is running at a heartbeat, and returns the call that this heartbeat blames.
func (s *slowCallWatch) look(running []Running, period time.Duration) keep.SlowCall {
	s.lasts = max(s.lasts-period, 0)
	if s.lasts == 0 {
		s.blamed = keep.SlowCall{}
	}
	s.turns = append(s.turns, make([]slowRequestWatch, len(running)-len(s.turns))...)
	for i, now := range running {
		w := &s.turns[i]
		w.look(now, period)
		if slow := w.slowRequest(true); slow.Request != 0 && w.periods >= max(slowCallTime, s.lasts*lingerDivisor) {
			s.blamed = keep.SlowCall{Fingerprint: engine.FingerprintOf(slow.Request), Onward: slow.Onward}
			s.lasts = w.periods / lingerDivisor
		}
	}
	return s.blamed
}

func runningIn(activities []*engine.Activity) []Running {
	running := make([]Running, len(activities))
	for i, a := range activities {
		running[i].Number, running[i].Request = a.Look()
	}
	return running
}
