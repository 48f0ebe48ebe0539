package sim

import (
	"slices"
	"testing"
	"time"

	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// withControl gives crash-after and a failover budget to two fleets in seven (see Shape.controlled), or to every fleet
// if the flags name one of controlFaults. Such a fleet has no stock sentinels, which lack these features. Its
// down-after is lengthened, so that detecting a crash is clearly faster than waiting for down-after.
func withControl(s Shape) Shape {
	asked := slices.ContainsFunc(s.Faults, func(name string) bool { return slices.Contains(controlFaults, name) })
	if !asked && (s.Seed%7 > 1 || s.Mixed || *only != "" || *named != "") {
		return s
	}
	w := virtual.NewWorld(^s.Seed)
	s.Mixed = false
	s.Stock = 0
	s.DownAfter += 2 * time.Second
	s.CrashAfter = w.Between(20*time.Millisecond, 500*time.Millisecond).Truncate(time.Millisecond)
	s.Budget = monitor.Budget{Failovers: 1 + w.Rand.IntN(4), Window: time.Duration(5+w.Rand.IntN(25)) * time.Second}
	return s
}

// TestCrashIsFailedOverAfterCrashAfter checks that a crashed primary is replaced after crash-after rather than
// down-after, and that the failover ends without waiting for the dead server.
func TestCrashIsFailedOverAfterCrashAfter(t *testing.T) {
	// entries is the time allowed for agreeing on the failover's log entries; some messages take 50 ms.
	const crashAfter, entries = 200 * time.Millisecond, 150 * time.Millisecond
	for seed := range uint64(10) {
		f := begin(t, Shape{
			Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: 30 * time.Second,
			Timeout: 3 * time.Minute, CrashAfter: crashAfter, Budget: monitor.Budget{Failovers: 3, Window: time.Hour},
		})
		f.Run(12*time.Second + f.Between(0, 3*time.Second))
		f.mustSettle(t)
		old := f.primary()
		old.kill()
		if first, last := f.moved(t, old.addr()); first < crashAfter || last > crashAfter+entries {
			t.Fatalf("%s\nseed %d: the sentinels moved after %v to %v", f.Story(), seed, first, last)
		}
		ended := func() bool { return f.Nodes[0].book.Primary(name(0)).Failover == nil }
		if !f.Until(10*time.Second, ended) {
			t.Fatalf("%s\nseed %d: the failover does not end", f.Story(), seed)
		}
	}
}
