package frontsim

import (
	"fmt"
	"time"
)

// lagSentinel cuts a sentinel off from its group, but not from the front ports. For the second half of that time, it
// may be the only one that answers one of them.
func lagSentinel(w *world) func(time.Duration) {
	p, isLeftAlone := pick(w, w.ports), w.Chance(2)
	return func(length time.Duration) {
		f := p.process.first().standing.fleet
		if f.isTornDown || w.Now < f.troubledUntil {
			return
		}
		f.troubledUntil = w.Now + length + time.Second
		s := pick(w, f.sentinels)
		s.lags = true
		w.begin(length, fmt.Sprint("the sentinel on ", s.machine, " lags"), func() { s.lags = false })
		if isLeftAlone {
			w.After(length/2, func() { w.hideOthers(s, p.machine, length/2) })
		}
	}
}

func (w *world) hideOthers(s *sentinel, from *machine, length time.Duration) {
	for _, other := range s.fleet.sentinels {
		if other != s {
			other.hiddenFrom = from
			w.begin(length, fmt.Sprint("the sentinel on ", other.machine, " does not answer ", from), func() {
				other.hiddenFrom = nil
			})
		}
	}
	w.review()
}
