package frontport

import (
	"slices"
	"time"
)

// holdMax is how long one announcement of a hold counts. The sentinels give a hand-over up after 5 s, so only one
// that is cut off keeps announcing it.
const holdMax = 8 * time.Second

// noteHold follows a new roster, which has come with that primary.
func (s *source) noteHold(primary string) {
	if s.roster.Pauses {
		s.pausesAt = time.Now()
	}
	switch {
	case !s.roster.Holds:
		s.held = ""
	case s.held != primary:
		s.held, s.heldAt = primary, time.Now()
	}
}

// publishHold tells the loops whether a sentinel announces a hold for the present route, or a pause.
func (f *follower) publishHold() {
	f.oldServerPauses.Store(slices.ContainsFunc(f.sources, func(s *source) bool {
		return time.Since(s.pausesAt) < holdMax && !f.tracker.IsStranger(s.Address)
	}))
	r := f.route.Load()
	holds := r.primary != "" && slices.ContainsFunc(f.sources, func(s *source) bool {
		return s.held == r.primary && time.Since(s.heldAt) < holdMax && !f.tracker.IsStranger(s.Address)
	})
	if r.isHeld.Swap(holds) != holds {
		f.port.wakeLoops()
	}
}
