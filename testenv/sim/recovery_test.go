package sim

import (
	"testing"
	"time"
)

// TestSurvivorWaitsForASilentVoter reinstalls one of three sentinels while another is cut off. The third must form a
// new group, but only after waiting for the silent one, and the checker's beyondRepair must agree.
func TestSurvivorWaitsForASilentVoter(t *testing.T) {
	f := small(t, 1)
	emptied := f.Nodes[0]
	silent := f.Nodes[1]
	survivor := f.Nodes[2]
	old := survivor.group()
	f.isolate(silent.addr(), 30*time.Second)
	emptied.kill()
	f.install(emptied)
	f.revive(emptied)
	f.Run(10 * time.Second)
	if survivor.group() != old || f.check.beyondRepair(survivor) {
		t.Fatalf("%s\nthe silent voter is given up after 10 s", f.Story())
	}
	f.Run(10 * time.Second)
	if survivor.group() == old || emptied.group() != survivor.group() || f.check.failed != "" {
		t.Fatalf("%s\nthere is no new group after 20 s: %s", f.Story(), f.check.failed)
	}
	if f.check.beyondRepair(survivor) {
		t.Error("the check would let the group be replaced twice")
	}
	f.mustSettle(t)
}
