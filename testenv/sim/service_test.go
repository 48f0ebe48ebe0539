package sim

import (
	"testing"
	"time"
)

// members returns the size of the last in-sync set in the server's data.
func (s *server) members() int { return len(s.last.set.Members) }

func (f *Fleet) must(t *testing.T, holds bool, failure string) {
	t.Helper()
	if !holds || f.check.failed != "" {
		t.Fatalf("%s\n%s. %s", f.Story(), failure, f.check.failed)
	}
}

// TestRolesDoNotCircle checks that the sentinels try only one failover while no two servers reach each other. Once two
// servers do, one more failover must end the outage.
func TestRolesDoNotCircle(t *testing.T) {
	f, _, _, _ := trio(t)
	for _, s := range f.Servers {
		f.strand(s, time.Hour)
	}
	f.Run(time.Minute)
	f.must(t, f.check.promotions == 1, "there has not been exactly one trial")
	clear(f.Net.cuts)
	f.strand(f.primary(), time.Hour)
	f.writesFlow("two servers reach each other", 20*time.Second)
	f.must(t, f.check.promotions == 2, "the second trial has not ended the outage")
}

// TestPrimaryKeepsItsRoleDuringFullSyncs checks that a primary is not replaced while both replicas take a full sync,
// although it has no lease until one has finished.
func TestPrimaryKeepsItsRoleDuringFullSyncs(t *testing.T) {
	f, a, b, c := trio(t)
	b.large, c.large = true, true
	b.halt()
	c.halt()
	f.must(t, f.writesFlow("the syncs", 2*slowCopy) == a, "the primary was replaced")
}

func TestSlowMemberLeavesUntilItRecoversOrIsNeeded(t *testing.T) {
	f, a, b, c := trio(t)
	leave := func() {
		f.slowFsync(target{s: c, away: time.Hour})
		f.must(t, f.Until(4*time.Second, func() bool { return a.members() == 2 }), "the slow member stays")
	}
	leave()
	without := a.last.set
	f.Run(30 * time.Second)
	f.must(t, a.last.set == without, "the set has changed again")
	c.slowDiskTill = 0
	f.must(t, f.Until(5*time.Second, func() bool { return a.members() == 3 }), "it has not returned")
	leave()
	b.kill()
	f.must(t, f.writesFlow("the end of the quick member", 3*time.Second) == a, "the slow one does not stand in")
}

func TestReplicaThatMissedAFailoverJoins(t *testing.T) {
	f, a, b, c := trio(t)
	c.kill()
	f.Run(3 * time.Second)
	f.killServer(a, time.Second, withAll)
	f.Run(f.Shape.Timeout / 2) // Stay below failover-timeout, after which any replica is reconfigured anyway.
	c.start(withAll)
	f.must(t, f.Until(3*time.Second, func() bool { return c.primary == b.addr() }), "it follows the former primary")
	f.must(t, f.Until(7*time.Second, func() bool { return b.members() == 3 }), "it stays outside")
}

func TestTwoOfThreeServeAfterAPowerCut(t *testing.T) {
	for n := range 2 {
		f, _, _, _ := trio(t)
		f.cutAllPower(f.Servers[n])
		f.writesFlow("the power cut", 15*time.Second)
		f.must(t, !f.check.exempted[forked] && f.check.promises.doubtedAt == 0, "something may be lost")
	}
}

// TestDriverFindsItsNewPrimaryDown checks that a new primary which restarts empty before its failover has ended is
// replaced in turn.
func TestDriverFindsItsNewPrimaryDown(t *testing.T) {
	f := begin(t, Shape{
		Seed: 1, Sentinels: 3, Primaries: 1, Replicas: 3, Quorum: 3, DownAfter: time.Second, Timeout: time.Minute, MinSync: 1,
	})
	f.Run(15 * time.Second)
	old, late := f.primary(), f.Servers[3]
	late.slowTill = f.Now + time.Hour // The slow full sync keeps the failover from ending.
	late.void()
	old.kill()
	next := f.writesFlow("the first failover", 5*time.Second)
	f.killServer(next, 0, withNone)
	const atOnce = 100 * time.Millisecond // A driver that overlooks the restart replaces the primary too, but later.
	f.must(t, f.Until(atOnce, func() bool { return f.check.promotions == 2 }), "the empty primary stays")
}
