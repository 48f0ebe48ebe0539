package clock

import (
	"math"
	"testing"
	"time"
)

func TestDeadlinesDoNotOverflow(t *testing.T) {
	for ms, want := range map[int64]Instant{
		0: Start, 5: Start + 5, -5: Start - 5, int64(Never-Start) - 1: Never - 1, math.MaxInt64: Never,
	} {
		if got := Start.AddMs(ms); got != want {
			t.Errorf("%d ms after the start is %d, want %d", ms, got, want)
		}
	}
}

func TestTimeoutNeverEndsEarly(t *testing.T) {
	for into, want := range map[time.Duration]Instant{0: Start + 5, time.Microsecond: Start + 6} {
		if got := At(Start, 1).Add(into).After(5); got != want {
			t.Errorf("5 ms after %v end at %d, want %d", into, got, want)
		}
	}
}

func TestUntil(t *testing.T) {
	now := At(Start, 1).Add(250 * time.Microsecond)
	for deadline, want := range map[Instant]time.Duration{
		0: 0, Start: 0, Start + 1: 750 * time.Microsecond, Start + 1001: time.Second, Never: time.Second,
	} {
		if got := now.Until(deadline, time.Second); got != want {
			t.Errorf("the wait for %d is %v, want %v", deadline, got, want)
		}
	}
}

// TestConversions converts between clocks whose millisecond boundaries do not coincide.
func TestConversions(t *testing.T) {
	const wall = 1_700_000_000_000
	first := Reading{instantUs: int64(Start) * 1000, wallUs: wall*1000 + 600}
	dated := first.WallOf(Start - 70)
	if dated < wall-70 || dated > wall-69 {
		t.Errorf("70 ms before %d is %d", wall, dated)
	}
	for d := time.Duration(0); d < 3*time.Millisecond; d += 100 * time.Microsecond {
		if r := first.Add(d); r.WallOf(Start-70) != dated || r.InstantOf(dated) != Start-70 {
			t.Errorf("%v later, it is %d and %d", d, r.WallOf(Start-70), r.InstantOf(dated))
		}
	}
	if first.WallOf(0) != 0 || first.InstantOf(0) != 0 || first.InstantOf(math.MaxInt64) != Never {
		t.Error("none or never has become a time")
	}
}
