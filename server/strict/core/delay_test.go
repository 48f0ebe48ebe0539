package core

import (
	"fmt"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

// hung is the delay of a replica that acknowledges nothing.
const hung = time.Duration(-1)

// measured returns a function that sends some probes, lets the replicas b and c acknowledge each after the given
// delays, and returns the server's report.
func measured(s *Server, d Data) func(probes int, b, c time.Duration) syncset.Report {
	now, end := t0, d.Offset
	s.Probed(end, now)
	return func(probes int, b, c time.Duration) syncset.Report {
		for range probes {
			for run, delay := range map[string]time.Duration{"b": b, "c": c} {
				if delay != hung {
					s.Measure(run, end, now+delay)
				}
			}
			now, end = now+ProbePeriod, end+14
			s.Probed(end, now)
		}
		return s.Report(d, now)
	}
}

const ms = time.Millisecond

func TestReportsLastingDelaysOnly(t *testing.T) {
	probe := measured(leader(t))
	want(t, "before enough probes", fmt.Sprint(probe(1, ms, 0).Delays), "[]")
	probe(delaySamples, ms, 2*ms)
	want(t, "after one stall", fmt.Sprint(probe(int(lease/ProbePeriod), ms, 200*ms).Delays), "[1ms 2ms]")
	want(t, "when it lasts", fmt.Sprint(probe(1, ms, 200*ms).Delays), "[1ms 200ms]")
}

func TestSlowReplica(t *testing.T) {
	s, d := leader(t)
	probe := measured(s, d)
	slow := func(probes int, b, c time.Duration) string { return fmt.Sprint(probe(probes, b, c).Slow) }
	want(t, "both are remote", slow(delaySamples, 70*ms, 200*ms), "[]")
	want(t, "both are quick", slow(delaySamples, ms, 40*ms), "[]")
	want(t, "for two seconds", slow(8, ms, 200*ms), "[]")
	want(t, "for longer", slow(1, ms, 200*ms), "[c]")
	s.Take(set(5, 2, "a", "b"), d)
	s.Lead(200, t0)
	want(t, "outside the set", slow(delaySamples, ms, 200*ms), "[c]")
	want(t, "while the other is busy", slow(delaySamples, 60*ms, 200*ms), "[c]")
	want(t, "mostly quick again", slow(12, ms, ms), "[c]")
	want(t, "recovered", slow(4, ms, ms), "[]")
	want(t, "its disk hangs", slow(9, ms, hung), "[c]")
	s.HungUp("c")
	want(t, "it is gone", slow(1, ms, hung), "[]")
}

func TestMeasuresALimitedNumberOfReplicas(t *testing.T) {
	s, _ := leader(t)
	for n := range syncset.MeasuredMax + 1 {
		s.Measure(fmt.Sprint(n), 100, t0)
	}
	want(t, "gauges", len(s.gauges), syncset.MeasuredMax)
}

func TestDetachesOnlyFromTheLastSet(t *testing.T) {
	s, d := leader(t)
	order := syncset.Order{Verb: syncset.Detach, Last: d.Last.Number}
	want(t, "a primary", s.Detaches(order, d), false)
	s.Follow()
	want(t, "a replica", s.Detaches(order, d), true)
	want(t, "a replica of the next primary", s.Detaches(order, Data{Last: set(5, 2, "b", "a")}), false)
	want(t, "on another order", s.Detaches(syncset.Order{Verb: syncset.Ask}, Data{}), false)
}
