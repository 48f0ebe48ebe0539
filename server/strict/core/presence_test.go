package core

import (
	"testing"
	"time"

	"valkey/frontend/syncset"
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

func TestLastWriteIsNeverDatedTooLate(t *testing.T) {
	var w LastWrite
	for _, step := range []struct{ offset, atMs, wantMs int64 }{{7, 10, 0}, {7, 20, 0}, {9, 900, 20}, {9, 950, 20}} {
		stake := syncset.Position{Set: syncset.Number{Round: 1, Count: 1}, Offset: step.offset}
		if got := w.Date(stake, step.atMs); got != step.wantMs {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}
