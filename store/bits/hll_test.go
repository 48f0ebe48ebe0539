package bits

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
)

// TestManyAtOnceGiveTheBytesOfOneByOne checks that bulk updates produce the same string as single ones, which matters
// because clients can GET it.
func TestManyAtOnceGiveTheBytesOfOneByOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		sparseMax := 100 + rng.IntN(6000)
		single, many := NewHLL(nil), NewHLL(nil)
		var elements [][]byte
		want := 0
		for i := range rng.IntN(1500) {
			var changed bool
			elements = append(elements, fmt.Appendf(nil, "%d", rng.IntN(3000)))
			if single, changed, _ = single.Add(elements[i], sparseMax); changed {
				want++
			}
		}
		many, changes, ok := many.AddAll(elements, sparseMax)
		if !ok || changes != want || !bytes.Equal(many, single) {
			t.Fatalf("round %d: AddAll made %d changes, want %d, or other bytes", round, changes, want)
		}

		var raw Raw
		for first, i := rng.IntN(Registers-1000), rng.IntN(2000); i > 0; i-- { // close together, so that runs are joined
			raw[first+rng.IntN(1000)] = byte(1 + rng.IntN(2))
		}
		for register, n := range &raw {
			if n > 0 {
				single, _, _ = single.Set(register, n, sparseMax)
			}
		}
		if many = many.SetAll(&raw, sparseMax); !bytes.Equal(many, single) {
			t.Fatalf("round %d: SetAll made other bytes", round)
		}
		many.MergeInto(&raw)
		if n, ok := many.Count(); !ok || n != raw.Count() {
			t.Fatalf("round %d: counted %d, and %d of the raw registers", round, n, raw.Count())
		}
	}
}
