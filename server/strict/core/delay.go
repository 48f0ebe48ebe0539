package core

import (
	"slices"
	"time"
)

// delaySamples is the number of probes over which a member's delay is measured: four seconds' worth.
const delaySamples = 16

// delays records how long a member took to acknowledge its last probes. No rule depends on it: the sentinels use it to
// name a member that slows all writes down.
type delays struct {
	samples [delaySamples]time.Duration // a ring
	count   int
	end     int64 // of the last probe that was sampled
}

// Measure samples the probes that a member has just acknowledged. It follows [Server.Acknowledged].
func (s *Server) Measure(run string, now time.Duration) {
	r := s.member(run)
	if r == nil {
		return
	}
	d := &r.delays
	for _, p := range s.term.probes {
		if d.end < p.end && p.end <= r.acked {
			d.samples[d.count%delaySamples] = max(now-p.sent, 0)
			d.count, d.end = d.count+1, p.end
		}
	}
}

// delays returns the upper quartile of each member's samples, which a single stall of up to a lease does not raise. It
// returns nil until every member has a full ring.
func (t *term) delays() (list []time.Duration) {
	for _, r := range t.replicas {
		if r.delays.count < delaySamples {
			return nil
		}
		sorted := r.delays.samples
		slices.Sort(sorted[:])
		list = append(list, sorted[delaySamples*3/4-1].Truncate(time.Millisecond))
	}
	return list
}
