package core_test

import (
	"slices"
	"testing"
	"time"

	"valkey/server/replica/core"
)

// attempt is one connection with a full sync of history, which ends after lasts.
type attempt struct {
	history      string
	loads, forks bool
	lasts        time.Duration
}

// pauses makes the attempts, and returns the whole seconds that the replica waits after each.
func pauses(attempts []attempt) (seconds []int) {
	r, now := core.New("a:1", false), time.Second
	for _, a := range attempts {
		r.Step(core.Dialing{}, core.Own{}, now)
		r.Step(core.Answered{Verdict: core.FullCopy, Place: core.Position{ID: a.history}}, core.Own{}, now)
		if a.loads {
			r.Step(core.Copied{}, core.Own{}, now)
			r.Step(core.Streams{}, core.Own{}, now)
			r.Step(core.CaughtUp{}, core.Own{}, now)
		}
		now += a.lasts
		actions := r.Step(core.Lost{Followed: a.loads, Forks: a.forks}, core.Own{}, now)
		pause := actions[len(actions)-1].(core.Retry).After
		seconds = append(seconds, int(pause/time.Second))
		now += pause
	}
	return seconds
}

func TestFailingSyncsBackOff(t *testing.T) {
	times := func(n int, a attempt) []attempt { return slices.Repeat([]attempt{a}, n) }
	broken, relapse := attempt{"h", false, true, time.Second}, attempt{"h", true, true, time.Second}
	steady, restored := attempt{"h", true, true, time.Minute}, attempt{"other", true, true, time.Second}
	for name, c := range map[string]struct {
		attempts []attempt
		want     []int
	}{
		"broken off":   {times(7, broken), []int{0, 0, 0, 4, 8, 15, 15}},
		"relapses":     {times(6, relapse), []int{0, 0, 0, 4, 8, 15}},
		"long":         {times(10, attempt{"h", false, true, time.Hour}), []int{0, 0, 0, 4, 8, 16, 32, 64, 120, 120}},
		"without fork": {times(6, attempt{"h", false, false, time.Second}), []int{0, 0, 0, 0, 0, 0}},
		"repaired":     {append(times(4, broken), steady, broken), []int{0, 0, 0, 4, 0, 0}},
		"new history":  {append(times(4, relapse), restored), []int{0, 0, 0, 4, 0}},
	} {
		if got := pauses(c.attempts); !slices.Equal(got, c.want) {
			t.Errorf("%s: the pauses are %v, and not %v", name, got, c.want)
		}
	}
}
