package server

import (
	"testing"

	"valkey/internal/clock"
	"valkey/protocol/outlook"
)

func TestLagShowsDuringADelayAndForAWhileAfterIt(t *testing.T) {
	var l lag
	expect := func(now clock.Instant, want bool) {
		t.Helper()
		if got := l.isBusy(now); got != want {
			t.Errorf("at %d ms, busy is %t", now, got)
		}
	}
	expect(9000, false)
	l.ran(10_000, 11_000)
	expect(11_040, false)
	l.ran(11_040, 11_140)
	expect(11_150, false)
	expect(11_200, true)
	const resumed clock.Instant = 11_400
	l.ran(resumed, 0)
	expect(resumed.Add(outlook.BusySpan)-1, true)
	expect(resumed.Add(outlook.BusySpan), false)
}
