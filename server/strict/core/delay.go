package core

import (
	"cmp"
	"slices"
	"time"

	"valkey/frontend/syncset"
)

// delaySamples is the number of probes over which a replica's delay is measured: four seconds' worth.
const delaySamples = 16

// These are ranks among a replica's sorted samples. A replica becomes slow by its median, and recovers only when nearly
// all samples are good again, so one near the limit does not flap. A stall of up to a lease raises no upper quartile.
const (
	median        = delaySamples/2 - 1
	upperQuartile = delaySamples*3/4 - 1
	nearlyAll     = delaySamples - 3
)

// gauge measures how long a replica takes to acknowledge. It outlasts sets, and replicas outside the set have one too,
// so that a slow one returns only after it has recovered. Safety does not depend on it.
type gauge struct {
	run     string
	timed   probe         // One probe is timed at once.
	awaited bool          // That probe is not acknowledged yet.
	delay   time.Duration // The last probe took so long, or the awaited one has by now.

	samples [delaySamples]time.Duration // This is a ring.
	count   int
	slow    bool
}

func (g *gauge) ranked(rank int) time.Duration {
	sorted := g.samples
	slices.Sort(sorted[:])
	return sorted[rank]
}

// gauges are those of a primary's replicas.
type gauges []*gauge

func (list gauges) find(run string) *gauge {
	for _, g := range list {
		if g.run == run {
			return g
		}
	}
	return nil
}

// ensure finds or adds the gauge of a process.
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

// Measure notes that a replica, be it a member or not, has acknowledged the stream up to an offset.
func (s *Server) Measure(run string, offset int64, now time.Duration) {
	if s.term == nil || run == "" {
		return
	}
	if g := s.gauges.ensure(run); g.awaited && offset >= g.timed.end {
		g.delay, g.awaited = max(now-g.timed.sent, 0), false
	}
}

// sample judges every replica as a probe is sent. A replica that acknowledges nothing counts with the time that it has
// taken so far.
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
		if g.slow { // A bad moment of the fastest member is no recovery.
			rank, limit = nearlyAll, syncset.SlowAbove(fastest/2)
		}
		g.slow = measured && g.ranked(rank) > limit
	}
}

// fastestMember is the least delay among the members that have a full ring.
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

// delays returns the delay of each member, or nil until all are measured.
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
