package index

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestLookaheadReachesEntries checks that Fetch reaches the entry of each lookup, even in an overflow bucket.
func TestLookaheadReachesEntries(t *testing.T) {
	x, rng := newTable(t, 1), rand.New(rand.NewPCG(9, 9))
	var l Lookahead
	l.Add(&x.Partitioned, 1)
	if l.Len() != 0 {
		t.Error("an empty index is fetched from")
	}
	for range prefetchEntries {
		x.add(rng.Uint64())
	}
	for tag := range uint64(3 * slots) { // All of these fall into one bucket's chain.
		hash := tag << tagShift
		r := x.add(hash)
		home := x.In(hash).at(x.In(hash).refOf(0))
		hidden := home.match(tagOf(hash)) != 0 && home.linked() // Another entry's tag may end the search early.
		l.Add(&x.Partitioned, hash)
		l.Add(&x.Partitioned, hash)
		l.Fetch(x.arena)
		if l.Len() != 0 || !hidden && !slices.Contains(l.lines, r) {
			t.Fatalf("tag %d: %d searches are left, and %v were fetched for %d", tag, l.Len(), l.lines, r)
		}
	}
}
