package core

import (
	"testing"
	"time"

	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
)

func TestStreamIsLostOnlyIfTooManyLinksBreakInVain(t *testing.T) {
	w := newWatched(t)
	expect := func(when string, want time.Duration) {
		t.Helper()
		if got := w.StreamLostFor(w.now); got != want {
			t.Errorf("%s, the stream is lost for %v, want %v", when, got, want)
		}
	}
	w.run(tick+2*silence, "b", "c")
	expect("while both replicas are busy", 0)
	w.LinkEnded("b")
	w.LinkEnded("stranger")
	expect("while one member keeps its link", 0)
	w.LinkEnded("c")
	w.acknowledge(100, "b", "c")
	expect("after new links have brought nothing", 2*silence-silence/4)
	w.acknowledge(101, "c")
	w.run(2*silence, "b", "c")
	expect("after a new link has worked", 0)
}

func TestWaitForASuccessorIsBounded(t *testing.T) {
	w := newWatched(t)
	w.SetIllness(outlook.AOFFails, w.now)
	if w.AwaitsSuccessor(w.now) || w.OutlastsDisk(w.now) || w.IsReadOnly(w.now) {
		t.Error("without advice, the server does not act as Valkey does")
	}
	for began := w.now; w.now < began+10*silence; w.run(tick) {
		w.Hinted(syncset.Order{Advice: syncset.Covered}, w.now)
		if waited := w.now - began; w.AwaitsSuccessor(w.now) != (waited < 4*silence) {
			t.Fatalf("after %v, the server waits: %t", waited, w.AwaitsSuccessor(w.now))
		}
	}
	w.SetIllness(outlook.Well, w.now)
	if !w.AwaitsSuccessor(w.now) {
		t.Error("the next illness would get no wait")
	}
	w.run(adviceLasts)
	if w.AwaitsSuccessor(w.now) {
		t.Error("advice that is not repeated still counts")
	}
}
