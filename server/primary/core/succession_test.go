package core

import (
	"testing"

	"valkey/internal/clock"
)

func TestSuccessionIsBounded(t *testing.T) {
	const timeoutMs = 10_000
	for p, wantMs := range map[Prospects]clock.Instant{
		{}:                                  0,
		{FailingOver: true}:                 0,
		{Possible: true}:                    successionBeginMs,
		{Possible: true, FailingOver: true}: timeoutMs,
		{Replica: true}:                     successionSettleMs,
		{Replica: true, Settled: true}:      0,
	} {
		var s Succession
		s.Ask(Prospects{Possible: true}, timeoutMs, 0)
		nowMs := clock.Instant(0)
		for s.Step(p, nowMs); s.Waiting(); s.Step(p, nowMs) {
			nowMs += 100
		}
		if again := s.Ask(Prospects{Possible: true}, timeoutMs, nowMs); nowMs != wantMs || again {
			t.Errorf("%+v waits %d ms, want %d; asks again: %t", p, nowMs, wantMs, again)
		}
	}
}
