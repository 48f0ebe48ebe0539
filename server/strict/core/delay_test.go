package core

import (
	"fmt"
	"testing"
	"time"

	"valkey/frontend/syncset"
)

func TestReportsLastingDelaysOnly(t *testing.T) {
	s, d := leader(t)
	now, end := t0, d.Offset
	probe := func(delayOfC time.Duration) {
		now, end = now+ProbePeriod, end+14
		s.Probed(end, now)
		for run, delay := range map[string]time.Duration{"b": time.Millisecond, "c": delayOfC} {
			s.Acknowledged(run, end)
			s.Measure(run, now+delay)
		}
	}
	reported := func() string { return fmt.Sprint(s.Report(d, now).Delays) }
	probe(0)
	want(t, "before enough probes", reported(), "[]")
	for range delaySamples {
		probe(2 * time.Millisecond)
	}
	for range lease / ProbePeriod {
		probe(200 * time.Millisecond)
	}
	want(t, "after one stall", reported(), "[1ms 2ms]")
	probe(200 * time.Millisecond)
	want(t, "when it lasts", reported(), "[1ms 200ms]")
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
