package monitor

import (
	"slices"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// TestOnlyTheAgreedPrimaryHasHistories holds that a server which only an old file names as the primary, and which may
// be back without its data, lends its history to nobody.
func TestOnlyTheAgreedPrimaryHasHistories(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	at := func(host string) ledger.Addr { return ledger.Addr{Host: host, Port: 6379} }
	agreed := func(host string) *ledger.Primary {
		ref := ledger.Ref{Name: "m", Incarnation: 1}
		return &ledger.Primary{Ref: ref, Addr: at(host), ConfigEpoch: 1, Watchers: []string{"S1"}}
	}
	w := m.watch(Settings{Name: "m", Addr: at("10.0.0.1"), Quorum: 1})
	says := func(history string) {
		w.primary.replID = history
		w.hear(w.primary)
	}
	holds := func(when string, want ...string) {
		t.Helper()
		if got := w.histories(); !slices.Equal(got, want) {
			t.Errorf("%s the histories are %v, not %v", when, got, want)
		}
	}
	says("old")
	holds("before anything is agreed")
	m.Step(Applied{Changes: []ledger.Change{{Record: &ledger.Watch{}, Primary: agreed("10.0.0.2")}}}, m.now)
	holds("when another is agreed")
	says("new")
	holds("when that has spoken", "new")
	m.Step(Restored{Primaries: []*ledger.Primary{agreed("10.0.0.3")}}, m.now)
	holds("when the ledger has moved on unseen")
	w.primary.replID = "newer"
	m.Step(Applied{Changes: []ledger.Change{{Record: &ledger.Watch{}, Primary: agreed("10.0.0.3")}}}, m.now)
	holds("when what was heard before is agreed", "newer")
}
