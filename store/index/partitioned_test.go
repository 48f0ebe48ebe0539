package index

import (
	"math/rand/v2"
	"testing"

	"valkey/store/mem"
)

// TestPartitions checks each partition's count and contents against the entries that were inserted into it.
func TestPartitions(t *testing.T) {
	x := newTable(t, PartitionsMax)
	if x.LenOf(5) != 0 || x.ScanOf(5, 0, nil) != 0 || x.Random(1) != 0 {
		t.Error("something is in an empty index")
	}
	r := rand.New(rand.NewPCG(9, 9))
	put := map[int]map[mem.Ref]bool{0: {}, 5: {}, 6: {}, PartitionsMax - 1: {}}
	for range 5000 {
		for n, in := range put {
			hash := InPartition(r.Uint64(), n)
			if r.IntN(2+n%5) == 0 {
				in[x.add(hash)] = true
			}
		}
	}
	x.check(t)
	for n := range PartitionsMax {
		seen := 0
		for cursor, first := uint64(0), true; first || cursor != 0; first = false {
			cursor = x.ScanOf(n, cursor, func(r mem.Ref) {
				if !put[n][r] {
					t.Errorf("%d is not of partition %d", r, n)
				}
				seen++
			})
		}
		if seen != len(put[n]) || x.LenOf(n) != seen {
			t.Errorf("partition %d: %d entries of %d, counted %d", n, seen, len(put[n]), x.LenOf(n))
		}
	}
}

// TestSampleInPartitions checks that a sample continues in the next partition when one has too few entries.
func TestSampleInPartitions(t *testing.T) {
	x := newTable(t, 64)
	for i := range uint64(100) {
		x.add(InPartition(i*0x9e3779b97f4a7c15, int(i*i%64)))
		for _, want := range []int{1, 5, 1000} {
			seen := make(map[mem.Ref]bool)
			x.Sample(i, want, func(ref mem.Ref) { seen[ref] = true })
			if len(seen) != min(want, x.Len()) {
				t.Errorf("sampled %d of %d, wanted %d", len(seen), x.Len(), want)
			}
		}
	}
}
