package core

import (
	"cmp"
	"slices"
	"time"

	"valkey/protocol/syncset"
)

// delaySamples is the number of probes (PINGs in the stream) over which a replica's delay is measured: four seconds'
// worth.
const delaySamples = 16

// These are indexes into a replica's sorted delay samples. A replica counts as slow once its median is too high, and
// recovers only when nearly all samples are good again, so a replica near the limit does not flap. The upper quartile
// is its reported delay, since a single stall no longer than a lease does not raise that.
const (
	median        = delaySamples/2 - 1
	upperQuartile = delaySamples*3/4 - 1
	nearlyAll     = delaySamples - 3
)

// gauge measures how long one replica takes to acknowledge probes (PINGs in the stream). It is kept across in-sync
// sets, and replicas outside the set have one too, so that a slow replica rejoins only after it has recovered. Safety
// does not depend on it.
type gauge struct {
	run string
	// timed is the probe (a PING in the stream) whose acknowledgement is being timed. Only one is timed at a time.
	timed probe
	// awaited is true until the replica acknowledges the probe (a PING in the stream) that is being timed.
	awaited bool
	// delay is how long the replica took to acknowledge the last timed probe (a PING in the stream), or how long the
	// outstanding one has taken so far if that is longer.
	delay time.Duration

	// samples is a ring buffer of recent delays, one for each probe (a PING in the stream) sent.
	samples [delaySamples]time.Duration
	count   int
	slow    bool

	debt Debt
}

func (g *gauge) ranked(rank int) time.Duration {
	sorted := g.samples
	slices.Sort(sorted[:])
	return sorted[rank]
}

// gauges holds one gauge for each of a primary's replicas.
type gauges []*gauge

func (list gauges) find(run string) *gauge {
	for _, g := range list {
		if g.run == run {
			return g
		}
	}
	return nil
}

// ensure returns the delay gauge of the replica with the given run id, and adds one if necessary. A full list first
// evicts the gauge whose timed probe (PING) is the oldest.
func (list *gauges) ensure(run string) *gauge {
	if g := list.find(run); g != nil {
		return g
	}
	if len(*list) == syncset.MeasuredMax {
		list.remove(slices.MinFunc(*list, func(a, b *gauge) int { return cmp.Compare(a.timed.sent, b.timed.sent) }).run)
	}
	g := &gauge{run: run}
	*list = append(*list, g)
	return g
}

func (list *gauges) remove(run string) {
	*list = slices.DeleteFunc(*list, func(g *gauge) bool { return g.run == run })
}

// slow returns the run ids of the slow replicas.
func (list gauges) slow() (runs []string) {
	for _, g := range list {
		if g.slow {
			runs = append(runs, g.run)
		}
	}
	return runs
}

// Measure records that a replica, whether in the in-sync set or not, has acknowledged the stream up to offset.
func (s *Server) Measure(run string, offset int64, now time.Duration) {
	if s.term == nil || run == "" {
		return
	}
	g := s.gauges.ensure(run)
	if offset != g.debt.Acked { // A replica that receives nothing still repeats its offset every second.
		g.debt = Debt{Acked: offset}
	}
	if g.awaited && offset >= g.timed.end {
		g.delay, g.awaited = max(now-g.timed.sent, 0), false
	}
}

// sample runs when a probe (a PING in the stream) is sent. It adds a delay sample for every replica, and decides which
// are slow. For a replica that has not acknowledged the timed probe, the sample is the time that it has taken so far.
func (s *Server) sample(next probe) {
	for _, r := range s.term.replicas {
		if !r.hungUp {
			s.gauges.ensure(r.run)
		}
	}
	for _, g := range s.gauges {
		if g.awaited {
			g.delay = max(g.delay, next.sent-g.timed.sent)
		} else {
			g.timed, g.awaited = next, true
		}
		g.samples[g.count%delaySamples] = g.delay
		g.count++
	}
	fastest, measured := s.fastestMember()
	for _, g := range s.gauges {
		rank, limit := median, syncset.SlowAbove(fastest)
		// Recovery has a stricter limit, so that a slow moment of the fastest replica is not mistaken for this one's
		// recovery.
		if g.slow {
			rank, limit = nearlyAll, syncset.SlowAbove(fastest/2)
		}
		g.slow = measured && g.ranked(rank) > limit
	}
}

// fastestMember returns the lowest delay among the in-sync replicas that have all delaySamples samples.
func (s *Server) fastestMember() (delay time.Duration, measured bool) {
	for _, r := range s.term.replicas {
		if d, ok := s.delayOf(r.run); ok && (!measured || d < delay) {
			delay, measured = d, true
		}
	}
	return delay, measured
}

func (s *Server) delayOf(run string) (delay time.Duration, measured bool) {
	g := s.gauges.find(run)
	if g == nil || g.count < delaySamples {
		return 0, false
	}
	return g.ranked(upperQuartile).Truncate(time.Millisecond), true
}

// delays returns the delay of each in-sync replica, or nil until all are measured.
func (s *Server) delays() (list []time.Duration) {
	for _, r := range s.term.replicas {
		d, measured := s.delayOf(r.run)
		if !measured {
			return nil
		}
		list = append(list, d)
	}
	return list
}
