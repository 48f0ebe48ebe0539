package observe

import (
	"testing"
	"time"
)

func TestRepeatedLatenessIsRememberedForLonger(t *testing.T) {
	const delay = 250 * time.Millisecond
	for name, c := range map[string]struct {
		answers    int
		isExcused  bool
		remembered time.Duration
	}{
		"one":          {1, false, LatenessSpan},
		"two":          {2, false, 2*LatenessSpan - delay},
		"many":         {100, false, latenessSpanMax},
		"many excused": {100, true, LatenessSpan},
	} {
		var w waits
		now := time.Hour
		for range c.answers {
			w.begin(now)
			now += delay
			w.end(now, c.isExcused)
		}
		if got := w.longest(now + latenessHalfLife); got != delay/2 {
			t.Errorf("%s: after one half-life the lateness is %v", name, got)
		}
		if w.longest(now+c.remembered-time.Millisecond) == 0 || w.longest(now+c.remembered) != 0 {
			t.Errorf("%s: remembered for %v, want %v", name, w.forgetAt-now, c.remembered)
		}
	}
}
