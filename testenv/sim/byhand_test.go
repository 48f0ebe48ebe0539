package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// TestWritesAfterAPromotionByHand has an operator replace a dead primary with REPLICAOF NO ONE and strict mode off,
// while the sentinels are away. The other replica is still in sync, but lacks every write since, so the operator has to
// choose.
func TestWritesAfterAPromotionByHand(t *testing.T) {
	for _, keep := range []bool{true, false} {
		f, a, b, _ := trio(t)
		for _, n := range f.Nodes {
			f.isolate(n.addr(), 4*time.Second)
		}
		f.killServer(a, 10*time.Second, withAll)
		f.Run(2 * time.Second)
		f.setMinSync(b, 0, true)
		f.detach(b)
		f.Run(20 * time.Second)
		u, _ := f.leader().mon.Usable(name(0))
		if b.primary != "" || !strings.Contains(u.Why, warning.SyncUnfit.Code) {
			t.Fatalf("%s\nthe server follows %q, and CKQUORUM says %+v. %s", f.Story(), b.primary, u, f.check.failed)
		}
		written := b.last
		if keep {
			f.setMinSync(b, 1, true)
		} else {
			f.leader().force(ledger.Addr{})
		}
		f.mustServe(t)
		if kept := f.primary().last.has(written); kept != keep {
			t.Fatalf("%s\nthe writes are kept: %t, want %t", f.Story(), kept, keep)
		}
	}
}

// TestReplicaDetachedBesideALivePrimary checks that the writes on such a replica do not hold up a later failover.
func TestReplicaDetachedBesideALivePrimary(t *testing.T) {
	f, a, b, c := trio(t)
	f.setMinSync(b, 0, true)
	f.detach(b)
	f.Run(3 * time.Second)
	a.kill()
	f.moved(t, a.addr())
	if f.primary() != c {
		t.Fatalf("%s\nthe in-sync replica is not promoted", f.Story())
	}
}

// TestWritesAfterTheFirstSetIsLost restarts the primary of a new fleet without the record of its first in-sync set.
// While the sentinels are away, it takes writes with strict mode off. Its replicas are still in sync, but empty.
func TestWritesAfterTheFirstSetIsLost(t *testing.T) {
	for _, ending := range []string{"raised at once", "raised when told", "forced"} {
		t.Run(ending, func(t *testing.T) {
			f := begin(t, Shape{
				Seed: *first, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second,
				Timeout: 10 * time.Second, MinSync: 1,
			})
			f.Shape.Operated = true
			for _, s := range f.Servers {
				s.priority, s.unused = 100, true
			}
			lacksSet := func(s *server) bool { return s.last.place().Last.Index(s.run()) < 0 }
			if !f.Until(time.Minute, func() bool { return !slices.ContainsFunc(f.Servers, lacksSet) }) {
				t.Fatalf("%s\nthere is no first set. %s", f.Story(), f.check.failed)
			}
			for _, n := range f.Nodes {
				f.isolate(n.addr(), 4*time.Second)
			}
			a := f.primary()
			a.kill()
			a.start(withNone)
			f.setMinSync(a, 0, true)
			f.Run(2 * time.Second)
			if ending != "raised at once" {
				f.Run(20 * time.Second)
				f.leader().mustWarn(t, warning.SyncUnfit.Code)
			}
			written, keep := a.last, ending != "forced"
			if keep {
				f.setMinSync(a, 1, true)
			} else {
				f.leader().force(ledger.Addr{})
			}
			for _, s := range f.Servers {
				s.unused = false
			}
			f.mustServe(t)
			if kept := f.primary().last.has(written); kept != keep {
				t.Fatalf("%s\nthe writes are kept: %t, want %t", f.Story(), kept, keep)
			}
		})
	}
}
