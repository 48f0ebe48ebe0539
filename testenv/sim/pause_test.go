package sim

import (
	"testing"
	"time"

	"valkey/sentinel/monitor"
)

// TestStrictPauseIsLittleMoreThanDetection checks that writes pause for little longer than failure detection takes,
// even when the sentinels' leader fails together with the primary.
func TestStrictPauseIsLittleMoreThanDetection(t *testing.T) {
	const above = 150 * time.Millisecond // Some messages take 50 ms, and servers act only once per tick.
	kill := func(_ *Fleet, s *server, n *node) {
		s.kill()
		n.kill()
	}
	cut := func(f *Fleet, s *server, n *node) {
		f.isolate(s.addr(), time.Hour)
		f.isolate(n.addr(), time.Hour)
	}
	for _, c := range []struct {
		name                             string
		downAfter, crashAfter, detection time.Duration
		fault                            func(*Fleet, *server, *node)
	}{
		{"a crash", 30 * time.Second, 200 * time.Millisecond, 200 * time.Millisecond, kill},
		{"a cut", 500 * time.Millisecond, 0, 500 * time.Millisecond, cut},
		{"a cut with a full lease", 2 * time.Second, 0, 2 * time.Second, cut},
	} {
		for seed := range uint64(6) {
			shape := Shape{
				Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: c.downAfter,
				CrashAfter: c.crashAfter, Timeout: 10 * time.Second, MinSync: 1,
			}
			if shape.controlled() {
				shape.Budget = monitor.Budget{Failovers: 3, Window: time.Hour}
			}
			f := begin(t, shape)
			f.Run(12*time.Second + f.Between(0, time.Second))
			f.mustSettle(t)
			old, began := f.primary(), f.Now
			c.fault(f, old, f.leader())
			serves := func() bool {
				for _, s := range f.Servers {
					if s != old && s.strict.rules.LeaseLeft(s.clock()) > 0 {
						return true
					}
				}
				return false
			}
			for !serves() && f.Now < began+c.detection+5*time.Second {
				f.Run(5 * time.Millisecond)
			}
			if pause := f.Now - began; pause > c.detection+above {
				t.Fatalf("%s\n%s, seed %d: the pause takes %v. %s", f.Story(), c.name, seed, pause, f.check.failed)
			}
		}
	}
}
