package sim

import (
	"strings"
	"testing"
	"time"
)

// TestStrictFailoverNeedsNoFullSync checks that no in-sync replica needs a full sync after a failover, even if the
// replica with the better priority lags or the old primary keeps sending writes. The replica with the better priority
// must be the primary in the end.
func TestStrictFailoverNeedsNoFullSync(t *testing.T) {
	for name, fault := range map[string]func(f *Fleet, old, preferred *server){
		"the primary dies": func(f *Fleet, old, preferred *server) {
			f.sever(old.addr(), preferred.addr(), false, time.Hour)
			f.Run(400 * time.Millisecond)
			old.kill()
		},
		"the furthest replica answers late": func(f *Fleet, old, preferred *server) {
			f.sever(old.addr(), preferred.addr(), false, time.Hour)
			f.Run(400 * time.Millisecond)
			old.kill()
			f.After(f.Shape.DownAfter-50*time.Millisecond, func() { f.occupy(f.Servers[2], 500*time.Millisecond) })
		},
		"no sentinel reaches it": func(f *Fleet, _, _ *server) { f.hidePrimary(target{n: f.Nodes[0], away: time.Hour}) },
	} {
		for seed := range uint64(8) {
			f := begin(t, Shape{
				Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second,
				Timeout: 10 * time.Second, MinSync: 1,
			})
			old := f.Servers[0]
			preferred := f.Servers[1]
			other := f.Servers[2]
			preferred.priority, other.priority = 10, 100
			f.Run(15*time.Second + f.Between(0, time.Second))
			f.mustSettle(t)
			preferredCopy, otherCopy := preferred.copy.at, other.copy.at
			serves := func(s *server) bool { return s.strict.rules.LeaseLeft(s.clock()) > 0 }

			fault(f, old, preferred)
			f.moved(t, old.addr())
			if !f.Until(1500*time.Millisecond, func() bool { return serves(preferred) || serves(other) }) {
				t.Fatalf("%s\n%s, seed %d: writes have not resumed. %s", f.Story(), name, seed, f.check.failed)
			}
			if preferred.copy.at != preferredCopy || other.copy.at != otherCopy {
				t.Fatalf("%s\n%s, seed %d: a member took a full sync", f.Story(), name, seed)
			}
			if !f.Until(15*time.Second, func() bool { return f.primary() == preferred && serves(preferred) }) {
				t.Fatalf("%s\n%s, seed %d: the priority is ignored. %s", f.Story(), name, seed, f.check.failed)
			}
		}
	}
}

// TestReplicaThatRefusesIsNotPreferred has the replica with the best priority refuse MULTI. The other is promoted,
// although it needs that one as a follower.
func TestReplicaThatRefusesIsNotPreferred(t *testing.T) {
	f, a, b, c := trio(t)
	b.priority, c.priority = 10, 100
	b.refusedWord = "MULTI"
	b.refusal, b.refusedTill = "-NOPERM this user has no permissions", f.Now+time.Hour
	f.Run(130 * time.Second)
	a.kill()
	f.moved(t, a.addr())
	tried := strings.Contains(f.Story(), "+selected-slave slave "+b.addr())
	f.must(t, f.primary() == c && !tried, "the replica that refuses is preferred")
}

// TestNoHandOverToAReplicaThatRefuses has the replica with the best priority fail its rehearsal after it was passed
// over for its offset.
func TestNoHandOverToAReplicaThatRefuses(t *testing.T) {
	f, a, b, c := trio(t)
	b.priority, c.priority = 10, 100
	f.Run(15 * time.Second)
	f.sever(a.addr(), b.addr(), false, time.Hour)
	f.Run(400 * time.Millisecond)
	a.kill()
	f.moved(t, a.addr())
	f.must(t, f.Until(time.Second, func() bool { return b.primary == c.addr() }), "the furthest replica is not followed")
	b.refusedWord = "MULTI"
	b.refusal, b.refusedTill = "-NOPERM this user has no permissions", f.Now+time.Hour
	f.Run(20 * time.Second)
	f.must(t, f.primary() == c, "the primary has handed over")
}

// TestMendedRefusalIsForgotten has a replica refuse an order for lack of a permission, which it then gets. Once it has
// passed a rehearsal, it must not lose to a replica with less data.
func TestMendedRefusalIsForgotten(t *testing.T) {
	f, a, b, c := trio(t)
	c.refusedWord = "MULTI"
	c.refusal, c.refusedTill = "-NOPERM this user has no permissions", f.Now+10*time.Second
	c.kill()
	c.start(withAll)
	c.follow(b.addr())
	f.Run(9 * time.Second)
	c.follow(a.addr())
	f.Run(20 * time.Second)
	f.favourSlowReplica(b, a)
	a.kill()
	f.moved(t, a.addr())
	if f.primary() != c {
		t.Fatalf("%s\nthe furthest replica is passed over", f.Story())
	}
}
