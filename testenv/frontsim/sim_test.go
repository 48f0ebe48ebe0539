package frontsim

import (
	"flag"
	"maps"
	"slices"
	"testing"
)

var (
	seeds    = flag.Int("seeds", defaultSeeds, "how many seeds TestSeeds runs")
	first    = flag.Uint64("seed", 1, "the first of them")
	all      = flag.Bool("all", false, "go on after a seed that fails, and tell of each in a line")
	only     = flag.String("only", "", "the one clause that fails a seed, to show that it finds a fault by itself")
	clusters = flag.Uint64("clusters", 7, "one seed in so many has clusters: 1 for all seeds, 0 for none")
)

const (
	// defaultSeeds from the first on bring every situation about, and so do enoughSeeds from any other.
	defaultSeeds = 50
	enoughSeeds  = 200
)

func TestSeeds(t *testing.T) {
	seen := map[situation]int{}
	for seed := *first; seed < *first+uint64(*seeds); seed++ {
		outcome := simulate(seed, *clusters > 0 && seed%*clusters == 0)
		for s := range outcome.seen {
			seen[s]++
		}
		for _, v := range outcome.violations {
			switch {
			case *only != "" && v.clause != clause(*only):
			case *all:
				t.Errorf("seed %d: %s: %s", seed, v.clause, v.what)
			default:
				t.Fatalf("seed %d: %s: %s\n%s", seed, v.clause, v.what, v.story)
			}
		}
	}
	t.Logf("%4d seeds: %s", seen[leftLivingFleet], leftLivingFleet)
	wanted := situations
	if *clusters > 0 {
		wanted = slices.Concat(situations, clusterSituations)
	}
	for _, s := range wanted {
		t.Logf("%4d seeds: %s", seen[s], s)
		if seen[s] == 0 && (*seeds >= enoughSeeds || *first == 1 && *seeds >= defaultSeeds) {
			t.Errorf("no seed has the premise of clause %s", s)
		}
	}
}

func TestASeedRepeats(t *testing.T) {
	for seed := range uint64(3) {
		if a, b := simulate(seed, seed == 0), simulate(seed, seed == 0); !maps.Equal(a.seen, b.seen) {
			t.Errorf("seed %d gives %v, and then %v", seed, a.seen, b.seen)
		}
	}
}
