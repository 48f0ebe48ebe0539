package bitmaps

import (
	"bytes"
	"math/big"
	"math/rand/v2"
	"testing"
)

// bitsOf lists the bits of b.
func bitsOf(b []byte) (list []bool) {
	for i := range 8 * len(b) {
		list = append(list, b[i/8]>>(7-i%8)&1 == 1)
	}
	return list
}

func random(r *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// TestGetAndPut compares get and put with a model that handles one bit at a time.
func TestGetAndPut(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 20_000 {
		b := random(r, 12)
		at := r.IntN(32)
		width := 1 + r.IntN(64)
		v := r.Uint64()
		want := bitsOf(b)
		for i := range width {
			want[at+i] = v>>(width-1-i)&1 == 1
		}
		put(b, int64(at), width, v)
		for i, on := range bitsOf(b) {
			if on != want[i] {
				t.Fatalf("put %x at %d, %d wide: bit %d is %v", v, at, width, i, on)
			}
		}
		if got := get(b, int64(at), width); got != v&(1<<width-1) {
			t.Fatalf("get at %d, %d wide: %x, want %x", at, width, got, v)
		}
	}
}

// TestAdd compares field.add with arbitrary-precision arithmetic.
func TestAdd(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	edges := []int64{0, 1, -1, 127, 128, -128, -129, 1<<62 - 1, 1<<63 - 1, -1 << 63, -1<<63 + 1}
	pick := func() int64 {
		if r.IntN(2) == 0 {
			return edges[r.IntN(len(edges))]
		}
		return int64(r.Uint64()) >> r.IntN(64)
	}
	toBig := func(f field, v uint64) *big.Int {
		if f.signed {
			return big.NewInt(int64(v))
		}
		return new(big.Int).SetUint64(v)
	}
	for range 100_000 {
		f := field{width: 1 + r.IntN(63), signed: r.IntN(2) == 0}
		if f.signed && r.IntN(8) == 0 {
			f.width = 64
		}
		v, by := f.extend(uint64(pick())&(1<<f.width-1)), pick()
		if r.IntN(3) == 0 {
			v, by = uint64(pick()), 0 // BITFIELD SET calls add like this: any value, plus 0.
		}
		lowest, highest := f.limits()
		exact := new(big.Int).Add(toBig(f, v), big.NewInt(by))
		tooLow, tooHigh := exact.Cmp(toBig(f, lowest)) < 0, exact.Cmp(toBig(f, highest)) > 0
		wrapped := f.extend(new(big.Int).And(exact, new(big.Int).SetUint64(1<<f.width-1)).Uint64())
		saturated := wrapped
		if tooLow {
			saturated = lowest
		} else if tooHigh {
			saturated = highest
		}
		for o, want := range map[overflow]uint64{wraps: wrapped, saturates: saturated} {
			if got, fits := f.add(v, by, o); got != want || fits == (tooLow || tooHigh) {
				t.Fatalf("%+v: %d + %d (%d): %d, fits %v, want %d", f, int64(v), by, o, int64(got), fits, int64(want))
			}
		}
	}
}

// TestSpans checks counting set bits (ones) and searching for a bit (find), on random ranges, against a model that
// handles one bit at a time.
func TestSpans(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for range 20_000 {
		b := random(r, r.IntN(50))
		if r.IntN(2) == 0 {
			b = bytes.Repeat([]byte{byte(r.IntN(2)) * 0xff}, r.IntN(50))
			if len(b) > 0 {
				b[r.IntN(len(b))] ^= 1 << r.IntN(8)
			}
		}
		s := span{first: int64(r.IntN(900) - 450), last: int64(r.IntN(900) - 450), inBits: r.IntN(2) == 0}
		from, to := s.of(len(b))
		n, first := 0, map[bool]int64{true: -1, false: -1}
		for i, on := range bitsOf(b) {
			if int64(i) < from || int64(i) >= to {
				continue
			}
			if on {
				n++
			}
			if first[on] < 0 {
				first[on] = int64(i)
			}
		}
		if got := ones(b, from, to); got != n {
			t.Fatalf("%x from %d to %d: %d ones, want %d", b, from, to, got, n)
		}
		for on, want := range first {
			if got := find(b, from, to, on); got != want {
				t.Fatalf("%x from %d to %d: %v at %d, want %d", b, from, to, on, got, want)
			}
		}
	}
}
