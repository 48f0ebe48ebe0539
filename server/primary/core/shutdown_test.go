package core_test

import (
	"testing"

	"valkey/server/primary/core"
)

func TestShutdown(t *testing.T) {
	var s core.Shutdown
	lagging := core.Ending{Lagging: true}
	want := func(what string, got, want core.ShutdownStep) {
		t.Helper()
		if got != want {
			t.Errorf("%s: step %d, want %d", what, got, want)
		}
	}
	want("nobody has asked", s.Next(lagging, 1), core.Serve)
	want("a signal", s.Next(core.Ending{Signalled: true}, 1), core.ObeySignal)
	want("a signal during a script", s.Next(core.Ending{Signalled: true, Scripting: true}, 1), core.StopScript)
	want("during one of a load", s.Next(core.Ending{Signalled: true, Scripting: true, Loading: true}, 1), core.ObeySignal)
	want("no replica lags", s.Begin(core.Ending{}, 100, 1), core.Finish)
	want("no timeout", s.Begin(lagging, 0, 1), core.Finish)
	want("a replica lags", s.Begin(lagging, 100, 1), core.AwaitReplica)
	want("asked again", s.Begin(lagging, 0, 50), core.Serve)
	want("it lags still", s.Next(core.Ending{Lagging: true, Signalled: true}, 100), core.Serve)
	want("the time is over", s.Next(lagging, 101), core.Finish)
	want("it has caught up", s.Next(core.Ending{}, 2), core.Finish)
	want("background work is paused", s.Next(core.Ending{Paused: true}, 2), core.Serve)
	if !s.Cancel() || s.Cancel() {
		t.Error("writers are released twice, or never")
	}
	want("cancelled", s.Next(core.Ending{}, 200), core.Serve)
	s.Done = true
	want("a signal after the end", s.Next(core.Ending{Signalled: true}, 200), core.Serve)
}

func TestFinalSave(t *testing.T) {
	for _, c := range []struct{ loading, save, noSave, savePoints, want bool }{
		{},
		{savePoints: true, want: true},
		{savePoints: true, noSave: true},
		{save: true, want: true},
		{save: true, savePoints: true, loading: true},
	} {
		if got := (core.Ending{Loading: c.loading}).Saves(c.save, c.noSave, c.savePoints); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
