package barrier

import (
	"math/rand/v2"
	"testing"
)

// TestGenerationIsAMap compares a generation with a Go map. Its hashes have few distinct low bits, so that keys collide
// and probing wraps around.
func TestGenerationIsAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	anyHash := func() uint64 { return random.Uint64N(40)<<32 - random.Uint64N(40) }
	var g generation
	for range 3 {
		model := map[uint64]int64{}
		for end := int64(1); end <= 4*generationKeys; end++ {
			changed, read := anyHash(), anyHash()
			g.set(changed, end)
			model[changed] = end
			if got := g.find(read); got != model[read] || g.keys != len(model) {
				t.Fatalf("%#x is at %d among %d keys, want %d among %d", read, got, g.keys, model[read], len(model))
			}
		}
		g.empty()
	}
}
