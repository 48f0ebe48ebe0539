package sim

import (
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// besideSurvivor returns a fleet that has started over with a primary at a new address, and the one server that still
// has the old data. That server follows the former primary, which is an empty replica now, and has obeyed a higher
// epoch than the new sentinels know. Their clocks are an hour behind.
func besideSurvivor(t *testing.T) (f *Fleet, survivor *server) {
	t.Helper()
	f, a, b, c := trio(t)
	b.kill()
	f.Run(5 * time.Second)
	f.dissolve()
	a.kill()
	a.primary, b.primary = b.addr(), ""
	a.start(withNone)
	b.start(withNone)
	c.roleEpoch = 2
	f.check.address(name(0), hostPort(b.addr()), 0)
	for _, n := range f.Nodes {
		f.install(n)
		n.skew = -time.Hour
		n.saved.Primaries[0].Addr = hostPort(b.addr())
		n.saved.Primaries[0].Replicas = []ledger.Addr{hostPort(a.addr()), hostPort(c.addr())}
	}
	for _, n := range f.Nodes {
		f.revive(n)
	}
	f.Run(15 * time.Second)
	return f, c
}

// TestForceOutranksTheDataThatItGivesUp checks that one FORCE ends a fork, although the clocks would give its claim a
// lower number than the other history has.
func TestForceOutranksTheDataThatItGivesUp(t *testing.T) {
	f, survivor := besideSurvivor(t)
	survivor.follow(f.primary().addr())
	f.Run(5 * time.Second)
	f.leader().force(ledger.Addr{})
	f.mustServe(t)
}

func TestTheAdvisedStepsEndAFork(t *testing.T) {
	f, survivor := besideSurvivor(t)
	survivor.follow(f.primary().addr())
	f.check.only = rule(*only)
	f.leadBack()
	if f.check.failed != "" || !f.allInSync() {
		t.Fatalf("%s\nthe fork remains: %s", f.Story(), f.check.failed)
	}
}
