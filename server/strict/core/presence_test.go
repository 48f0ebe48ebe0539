package core

import (
	"testing"
	"time"

	"valkey/protocol/syncset"
)

func TestPresence(t *testing.T) {
	p := Started(time.Second)
	for _, step := range []struct{ atMs, fromMs, untilMs int64 }{
		{2000, 1000, 2000},
		{20_000, 1000, 20_000}, // It had hardly been back.
		{24_000, 1000, 20_000},
		{28_000, 1000, 20_000},
		{40_000, 28_000, 40_000},
	} {
		p.Serve(time.Duration(step.atMs) * time.Millisecond)
		want := syncset.Absence{FromMs: step.fromMs, UntilMs: step.untilMs, NowMs: step.atMs}
		if got := p.Absence(step.atMs); got != want {
			t.Errorf("the absence is %v, want %v", got, want)
		}
	}
	p.Reset(time.Minute)
	if got := p.Absence(60_000); got != (syncset.Absence{}) {
		t.Errorf("%v outlasts a new choice", got)
	}
}

func TestLastWriteIsNeverDatedTooLateAndIsNoExpiry(t *testing.T) {
	var w LastWrite
	for _, step := range []struct{ offset, changes, atMs, wantMs, wantExpiries int64 }{
		{7, 0, 10, 0, 0}, {7, 0, 20, 0, 0}, {9, 1, 900, 20, 0}, {9, 1, 950, 20, 0}, {12, 1, 960, 20, 3}, {15, 2, 970, 960, 0},
	} {
		stake := syncset.Position{Set: syncset.Number{Round: 1, Count: 1}, Offset: step.offset}
		r := syncset.Report{State: syncset.Leading, Stake: stake}
		w.Date(&r, step.changes, step.atMs)
		if r.WroteMs != step.wantMs || r.Expiries != step.wantExpiries {
			t.Errorf("%+v: got %d and %d", step, r.WroteMs, r.Expiries)
		}
	}
}
