package sim

import (
	"strings"
	"testing"
	"time"
)

// stallingFleets runs test on settled fleets in each mode, with and without a recovery time.
func stallingFleets(t *testing.T, test func(f *Fleet)) {
	t.Helper()
	for seed := range uint64(12) {
		f := begin(t, Shape{
			Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: 2 * time.Second,
			Timeout: 10 * time.Second, MinSync: int(seed % 2), RecoverWithin: time.Duration(seed%3) * 750 * time.Millisecond,
		})
		f.Run(15*time.Second + f.Between(0, time.Second))
		f.mustSettle(t)
		test(f)
	}
}

func TestFailoverFollowsAStallOfTheSentinels(t *testing.T) {
	const stall = 4 * time.Second
	stallingFleets(t, func(f *Fleet) {
		old := f.primary()
		for _, n := range f.Nodes[f.Rand.IntN(2):] {
			f.stopSentinel(target{n: n, away: stall})
		}
		f.freeze(old, time.Hour)
		f.Run(stall + f.Shape.DownAfter + 2*time.Second)
		if f.answer(f.Nodes[2], 0) == old.addr() || f.check.failed != "" {
			t.Fatalf("%s\nseed %d: the primary has not been replaced. %s", f.Story(), f.Shape.Seed, f.check.failed)
		}
	})
}

// TestStallOfAllMachinesIsNoFault stops the servers first and resumes them last, so that they owe replies throughout.
func TestStallOfAllMachinesIsNoFault(t *testing.T) {
	const stall, lead, lag = 10 * time.Second, 100 * time.Millisecond, 700 * time.Millisecond
	stallingFleets(t, func(f *Fleet) {
		for _, s := range f.Servers {
			f.freeze(s, lead+stall+lag)
		}
		f.Run(lead)
		for _, n := range f.Nodes {
			f.stopSentinel(target{n: n, away: stall})
		}
		f.Run(stall + 5*time.Second)
		_, story, _ := strings.Cut(f.Story(), "is stopped")
		if strings.Contains(story, "+sdown") || strings.Count(story, "-tilt") != len(f.Nodes) || f.check.failed != "" {
			t.Fatalf("%s\nseed %d: want the end of TILT, and no +sdown. %s", story, f.Shape.Seed, f.check.failed)
		}
	})
}
