package bitmaps

import (
	"math/rand/v2"
	"testing"
)

// TestOperatorsBitByBit combines sources of unequal lengths chunk by chunk, and checks each bit of the result against
// the operator's definition.
func TestOperatorsBitByBit(t *testing.T) {
	const length, step = 700, 256
	r := rand.New(rand.NewPCG(1, 0))
	for op, holds := range map[operator]func(first bool, others int) bool{
		opDiff:  func(first bool, others int) bool { return first && others == 0 },
		opDiff1: func(first bool, others int) bool { return !first && others > 0 },
		opAndOr: func(first bool, others int) bool { return first && others > 0 },
		opOne:   func(first bool, others int) bool { return first && others == 0 || !first && others == 1 },
	} {
		for range 20 {
			sources := make([][]byte, 2+r.IntN(3))
			for i := range sources {
				for range r.IntN(length) {
					sources[i] = append(sources[i], byte(r.Uint32()))
				}
			}
			result, scratch := make([]byte, length), make([]byte, 2*step)
			for from := 0; from < length; from += step {
				op.combine(window{result[from:min(from+step, length)], from}, sources, scratch)
			}
			for bit := range 8 * length {
				set := func(b []byte) bool { return bit/8 < len(b) && b[bit/8]>>(bit%8)&1 == 1 }
				others := 0
				for _, src := range sources[1:] {
					if set(src) {
						others++
					}
				}
				if set(result) != holds(set(sources[0]), others) {
					t.Fatalf("%s: bit %d is wrong", operatorNames[op], bit)
				}
			}
		}
	}
}
