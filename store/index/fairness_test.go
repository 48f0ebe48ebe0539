package index

import (
	"testing"

	"valkey/internal/splitmix"
	"valkey/store/mem"
)

// Eviction can only choose among what it samples, so a key that is seldom sampled outlives better ones.
func TestEveryEntryIsSampledAlike(t *testing.T) {
	const expected = 400 // The standard deviation is below 20.
	for _, partitions := range []int{1, 64} {
		for _, entries := range []int{30, 170, 300} {
			x, rng := newTable(t, partitions), uint64(entries)
			for range entries {
				crowded := splitmix.Below(&rng, 1+splitmix.Below(&rng, uint64(partitions)))
				x.add(InPartition(splitmix.Next(&rng), int(crowded)))
			}
			for _, samples := range []int{1, 5, 10} {
				seen := map[mem.Ref]int{}
				for range expected * entries / samples {
					x.Sample(splitmix.Next(&rng), samples, func(r mem.Ref) { seen[r]++ })
				}
				for _, n := range seen {
					if len(seen) != entries || n < expected*3/4 || n > expected*5/4 {
						t.Fatalf("%d partitions, %d samples: saw %d of %d entries, one of them %d times instead of about %d",
							partitions, samples, len(seen), entries, n, expected)
					}
				}
			}
		}
	}
}
