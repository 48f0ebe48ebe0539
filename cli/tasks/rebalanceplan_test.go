package tasks

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"valkey/internal/slot"
)

// randomShares distributes slot ranges of random lengths among shards, and leaves some shards without any.
func randomShares(random *rand.Rand) []share {
	shares := make([]share, 2+random.IntN(7))
	for i := range shares {
		shares[i].name = strconv.Itoa(i)
	}
	owners, longest := 1+random.IntN(len(shares)), 1<<(8+random.IntN(7))
	for first := 0; first < slot.Count; {
		last := min(first+random.IntN(longest), slot.Count-1)
		shares[random.IntN(owners)].slots.Join(slot.SetOf(slot.Range{First: first, Last: last}))
		first = last + 1
	}
	return shares
}

// applyTransfers returns the shares afterwards, and how many slots have moved.
func applyTransfers(t *testing.T, before []share, transfers []transfer) (after []share, moved int) {
	t.Helper()
	after = slices.Clone(before)
	index := func(name string) int { return slices.IndexFunc(before, func(s share) bool { return s.name == name }) }
	for _, tr := range transfers {
		from, to := index(tr.from), index(tr.to)
		for n := range tr.slots.All() {
			if !before[from].slots.Has(n) || !after[from].slots.Has(n) {
				t.Fatalf("%s gives slot %d, which it does not have", tr.from, n)
			}
			after[from].slots.Remove(n)
			after[to].slots.Add(n)
			moved++
		}
	}
	return after, moved
}

func sortedCounts(shares []share) (counts []int) {
	for _, s := range shares {
		counts = append(counts, s.slots.Len())
	}
	slices.Sort(counts)
	return counts
}

// fewestMoves returns the minimum number of slots to move: the shards' total surplus over equal shares, where the
// largest shards keep the remainder.
func fewestMoves(shares []share) (surplus int) {
	counts := sortedCounts(shares)
	for i, count := range counts {
		surplus += max(0, count-(slot.Count+i)/len(counts))
	}
	return surplus
}

func TestRebalanceMovesTheFewestSlotsAlsoWhenInterrupted(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		before := randomShares(random)
		var chunks []transfer
		for _, tr := range planTransfers(before, true) {
			for _, chunk := range new(slotSizes).chunks(tr.slots) {
				chunks = append(chunks, transfer{tr.from, tr.to, chunk})
			}
		}
		halfway, first := applyTransfers(t, before, chunks[:random.IntN(len(chunks)+1)])
		after, second := applyTransfers(t, halfway, planTransfers(halfway, true))
		if counts := sortedCounts(after); counts[len(counts)-1]-counts[0] > 1 {
			t.Errorf("seed %d: the shares are %v", seed, counts)
		}
		if want := fewestMoves(before); first+second != want {
			t.Errorf("seed %d: %d and %d slots have moved, and %d suffice", seed, first, second, want)
		}
	}
}

func TestRemovalMovesOnlyTheLeaversSlotsToTheSmallestShards(t *testing.T) {
	for seed := range uint64(60) {
		before := randomShares(rand.New(rand.NewPCG(seed, 1)))
		before[0].leaving = true
		transfers := planTransfers(before, false)
		after, moved := applyTransfers(t, before, transfers)
		if !after[0].slots.Empty() || moved != before[0].slots.Len() {
			t.Errorf("seed %d: %d of %d slots have moved", seed, moved, before[0].slots.Len())
		}
		smallest := sortedCounts(after[1:])[0]
		for i := range after {
			if count := after[i].slots.Len(); count > before[i].slots.Len() && count > smallest+1 {
				t.Errorf("seed %d: shard %d has grown to %d slots beside one with %d", seed, i, count, smallest)
			}
		}
	}
}

func TestNewShardsGetOneRangeEachWhereverARunStops(t *testing.T) {
	before := []share{{name: "one", slots: *slot.Every()}, {name: "two"}, {name: "three"}}
	var done []transfer
	for _, tr := range planTransfers(before, true) {
		for _, chunk := range new(slotSizes).chunks(tr.slots) {
			done = append(done, transfer{tr.from, tr.to, chunk})
			halfway, _ := applyTransfers(t, before, done)
			after, _ := applyTransfers(t, halfway, planTransfers(halfway, true))
			for _, s := range after {
				if ranges := s.slots.Ranges(); len(ranges) != 1 {
					t.Errorf("after a stop behind chunk %d, %s gets %v", len(done), s.name, ranges)
				}
			}
		}
	}
}

func TestChunksAreBoundedInSlotsAndBytes(t *testing.T) {
	sizes := new(slotSizes)
	sizes[10], sizes[11] = chunkBytesMax/2, chunkBytesMax/2
	sizes[12] = 3 * chunkBytesMax
	var got []slot.Range
	for _, chunk := range sizes.chunks(slot.SetOf(slot.Range{Last: chunkSlotsMax + 20})) {
		got = append(got, chunk.Ranges()...)
	}
	want := []slot.Range{
		{Last: 11}, {First: 12, Last: 12}, {First: 13, Last: chunkSlotsMax + 12},
		{First: chunkSlotsMax + 13, Last: chunkSlotsMax + 20},
	}
	if !slices.Equal(got, want) {
		t.Errorf("the chunks are %v", got)
	}
}
