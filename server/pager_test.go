package server

import (
	"testing"

	"valkey/server/engine/reclaim"
	"valkey/store"
)

// nearLimit is a Headroom that still grants memory, but has little left.
type nearLimit struct{ reclaim.Boundless }

func (nearLimit) Tight() bool { return true }

func TestPagerTakesNoMemoryThatIsNeeded(t *testing.T) {
	s, err := store.New(store.Options{Databases: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Repay(s.Borrow(0, 100<<20), false) // A refused request has left the arena large, and empty.
	if (pager{store: s, headroom: nearLimit{}}).step() {
		t.Error("pages are faulted in near the limit")
	}
	if !(pager{store: s, headroom: reclaim.Boundless{}}).step() {
		t.Error("no page is faulted in without a limit")
	}
	s.Purge()
	if s.Prefaultable(prefaultBytes) == 0 {
		t.Error("a purge has kept the prefaulted pages")
	}
}
