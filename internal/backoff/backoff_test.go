package backoff

import (
	"math"
	"testing"
	"time"
)

func TestPauseDoublesUpToItsLimit(t *testing.T) {
	var last int64
	for failures, want := range []int64{3, 6, 12, 24, 25, 25} {
		last = Next(last, 3, 25)
		if after := After[int64](failures, 3, 25); last != want || after != want {
			t.Errorf("after %d failures: Next gives %d and After %d, want %d", failures, last, after, want)
		}
	}
}

func TestLimitHoldsAtTheExtremes(t *testing.T) {
	if got := After(math.MaxInt, time.Second, math.MaxInt64); got != math.MaxInt64 {
		t.Errorf("endless failures give %v", got)
	}
	if next, after := Next(0, time.Minute, time.Second), After(0, time.Minute, time.Second); next != time.Second ||
		after != time.Second {
		t.Errorf("a limit below the first pause gives %v and %v", next, after)
	}
}
