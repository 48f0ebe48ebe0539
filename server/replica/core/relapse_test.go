package core_test

import (
	"testing"
	"time"

	"valkey/server/replica/core"
)

func TestRelapsesEndWithASteadyStream(t *testing.T) {
	r, now := core.New("a:1", false), time.Second
	for n, c := range []struct {
		copies   bool
		lasts    time.Duration
		relapses bool
	}{
		{true, time.Second, false},
		{false, time.Second, false},
		{true, time.Second, false},
		{true, 9 * time.Second, true},
		{true, 10 * time.Second, false},
		{true, time.Second, false},
	} {
		if c.copies {
			r.Step(core.Copied{}, core.Own{}, now)
		}
		r.Step(core.Streams{}, core.Own{}, now)
		r.Step(core.CaughtUp{}, core.Own{}, now)
		now += c.lasts
		linked := r.Relapses(now)
		r.Step(core.Lost{Followed: true}, core.Own{}, now)
		if linked != c.relapses || r.Relapses(now) != c.relapses {
			t.Errorf("stream %d: %t while it lasts, and %t afterwards", n, linked, r.Relapses(now))
		}
	}
}

func TestRestoresAreNoRelapse(t *testing.T) {
	r := core.New("a:1", false)
	for n, history := range []string{"first", "second", "third", "third", "third"} {
		r.Step(core.Answered{Verdict: core.FullCopy, Place: core.Position{ID: history}}, core.Own{}, time.Second)
		r.Step(core.Copied{}, core.Own{}, time.Second)
		if got := r.Relapses(time.Second); got != (n == 4) {
			t.Errorf("after %d full syncs, Relapses is %t", n+1, got)
		}
	}
}
