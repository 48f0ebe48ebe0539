package link

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func hexDigits(r *rand.Rand, n, kinds int) []byte {
	digits := make([]byte, n)
	for i := range digits {
		digits[i] = "0123456789abcdef"[r.IntN(kinds)]
	}
	return digits
}

// TestEndMarkAgreesWithIndex puts a mark at every offset, after a part of one and before another, and cuts the data at
// every length.
func TestEndMarkAgreesWithIndex(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, kinds := range []int{1, 2, 16} {
		for before := range 3 * markBytes {
			text := hexDigits(r, markBytes, kinds)
			data := bytes.Join([][]byte{
				hexDigits(r, before, 16), text[:r.IntN(markBytes)], text, hexDigits(r, r.IntN(markBytes), 16), text,
			}, nil)
			m := newEndMark(text)
			for n := range len(data) + 1 {
				if got, want := m.index(data[:n]), bytes.Index(data[:n], text); got != want {
					t.Fatalf("%s in %s: got %d, want %d", text, data[:n], got, want)
				}
			}
		}
	}
}

func BenchmarkEndMark(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	m, data := newEndMark(hexDigits(r, markBytes, 16)), hexDigits(r, 256<<10, 16)
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		m.index(data)
	}
}
