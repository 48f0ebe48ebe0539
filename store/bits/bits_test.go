package bits

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomBytes(rng *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}

// TestLoops compares every loop with a naive implementation, at lengths and alignments around its step size.
func TestLoops(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	a, b := randomBytes(rng, 12_000), randomBytes(rng, 12_000)
	for n := 0; n < 11_000; n += 1 + n/40 {
		at := n % 37
		x, y := a[at:at+n], b[at+1:at+1+n]
		want := 0
		for _, c := range x {
			want += bits.OnesCount8(c)
		}
		if got := Count(x); got != want || countGo(x) != want {
			t.Fatalf("%d bits of %d bytes, want %d", got, n, want)
		}
		short := y[:n-n%5]
		for name, op := range map[string]struct {
			loop  func(dst, src []byte)
			plain func(c, d byte) byte
		}{
			"and": {And, func(c, d byte) byte { return c & d }},
			"or":  {Or, func(c, d byte) byte { return c | d }},
			"xor": {Xor, func(c, d byte) byte { return c ^ d }},
			"not": {func(dst, _ []byte) { Not(dst) }, func(c, _ byte) byte { return ^c }},
		} {
			got, want := slices.Clone(x), slices.Clone(x)
			op.loop(got, short)
			for i := range want {
				var d byte
				if i < len(short) {
					d = short[i]
				}
				want[i] = op.plain(want[i], d)
			}
			if !bytes.Equal(got, want) {
				t.Fatalf("%s of %d and %d bytes", name, n, len(short))
			}
		}
	}
}

func TestFind(t *testing.T) {
	for _, n := range []int{0, 1, 7, 8, 31, 32, 33, 4095, 4096, 4097, 9000} {
		for _, set := range []bool{true, false} {
			var skip byte
			if !set {
				skip = 0xff
			}
			b := bytes.Repeat([]byte{skip}, n)
			if got := Find(b, set); got != -1 {
				t.Fatalf("%v in %d bytes without: %d", set, n, got)
			}
			for bit := 0; bit < n*8; bit += 1 + bit/9 {
				b[bit/8] ^= 0x80 >> (bit % 8)
				if got := Find(b, set); got != bit {
					t.Fatalf("%v in %d bytes at %d, want %d", set, n, got, bit)
				}
				b[bit/8] = skip
			}
		}
	}
}

// mergePlain is the naive reference for Merge.
func mergePlain(raw *Raw, dense []byte) {
	for i := range raw {
		raw[i] = max(raw[i], denseGet(dense, i))
	}
}

// FuzzTwins checks that the assembly, the Go version and the naive reference give the same results.
func FuzzTwins(f *testing.F) {
	f.Add(uint64(1), []byte("0123456789"))
	f.Add(uint64(2), bytes.Repeat([]byte{0xff, 0, 0x80}, 300))
	f.Fuzz(func(t *testing.T, seed uint64, b []byte) {
		if got, want := Count(b), countGo(b); got != want {
			t.Fatalf("%d bits, in Go %d", got, want)
		}
		whole := b[:len(b)&^(countStep-1)]
		if hasAVX2 && len(whole) > 0 && countAVX2(&whole[0], len(whole)) != countGo(whole) {
			t.Fatal("AVX2 counts other bits")
		}
		rng := rand.New(rand.NewPCG(seed, 1))
		dense := append(randomBytes(rng, DenseBytes-min(len(b), DenseBytes)), b[:min(len(b), DenseBytes)]...)
		var raw Raw
		for i := range raw {
			raw[i] = byte(rng.Uint32()) & RegisterMax
		}
		plain, inGo := raw, raw
		mergePlain(&plain, dense)
		mergeGo(&inGo, dense, 0)
		raw.Merge(dense)
		if raw != plain || inGo != plain {
			t.Fatal("merged registers differ")
		}
		packed, packedInGo := make([]byte, DenseBytes), make([]byte, DenseBytes)
		raw.Pack(packed)
		packGo(&raw, packedInGo, 0)
		if !bytes.Equal(packed, packedInGo) {
			t.Fatal("packed registers differ")
		}
		var h, want [RegisterMax + 1]int
		raw.Histogram(&h)
		for i := range raw {
			want[raw[i]]++
			if denseGet(packed, i) != raw[i] {
				t.Fatalf("register %d is %d, packed %d", i, raw[i], denseGet(packed, i))
			}
		}
		if h != want {
			t.Fatal("the histogram differs")
		}
	})
}

// TestTwins runs the checks of FuzzTwins in an ordinary test run, on more inputs than its seed corpus.
func TestTwins(t *testing.T) {
	if !hasAVX2 {
		t.Log("no AVX2 here: the loops in Go only")
	}
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 2))
		dense := randomBytes(rng, DenseBytes)
		var raw, plain Raw
		for i := range raw {
			raw[i] = byte(rng.Uint32()) & RegisterMax
		}
		plain = raw
		mergePlain(&plain, dense)
		inGo := raw
		mergeGo(&inGo, dense, 0)
		raw.Merge(dense)
		if raw != plain || inGo != plain {
			t.Fatalf("seed %d: merged registers differ", seed)
		}
		packed, packedInGo := make([]byte, DenseBytes), make([]byte, DenseBytes)
		raw.Pack(packed)
		packGo(&raw, packedInGo, 0)
		if !bytes.Equal(packed, packedInGo) {
			t.Fatalf("seed %d: packed registers differ", seed)
		}
	}
}

// rawOf returns all registers.
func rawOf(t *testing.T, b HLL) (raw Raw) {
	t.Helper()
	if !b.MergeInto(&raw) {
		t.Fatalf("the registers of %x are not whole", b)
	}
	return raw
}

// TestHLLModel sets random registers in a HyperLogLog, which may turn dense on the way, and compares it with an array.
func TestHLLModel(t *testing.T) {
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 3))
		b := NewHLL(nil)
		var want Raw
		sparseMax := []int{0, 18, 100, 3000, 20_000}[seed%5]
		span := []int{50, 2000, Registers}[seed%3] // A small span makes the sparse encoding's runs join and split.
		for i := range 1500 {
			register, n := rng.IntN(span), byte(rng.IntN(4)+1)
			if rng.IntN(200) == 0 {
				n = byte(rng.IntN(runMax) + 1)
			}
			was := slices.Clone(b)
			var changed, ok bool
			b, changed, ok = b.Set(register, n, sparseMax)
			if !ok || changed != (n > want[register]) || !changed && !bytes.Equal(b, was) {
				t.Fatalf("seed %d: set %d of %d: changed %v, ok %v", seed, register, n, changed, ok)
			}
			want[register] = max(want[register], n)
			if !b.Dense() && len(b) > max(sparseMax, 18) || !IsHLL(b) {
				t.Fatalf("seed %d: %d bytes", seed, len(b))
			}
			if i%50 != 0 {
				continue
			}
			if rawOf(t, b) != want {
				t.Fatalf("seed %d: registers differ", seed)
			}
			dense, ok := slices.Clone(b).ToDense()
			n1, ok1 := b.Count()
			n2, ok2 := dense.Count()
			if !ok || !ok1 || !ok2 || rawOf(t, dense) != want || n1 != n2 || n1 != want.Count() {
				t.Fatalf("seed %d: dense registers differ, or counts %d, %d", seed, n1, n2)
			}
		}
	}
}

// TestHLLBytes checks that the string is the same as in Valkey 9.1.2 after given numbers of elements. The expected
// digests and counts come from that server.
func TestHLLBytes(t *testing.T) {
	want := map[int]struct {
		digest uint32
		count  uint64
		size   int
	}{
		0:      {0x69ef7953, 1, 21},
		1:      {0xb668d11a, 2, 24},
		9:      {0x1e920939, 10, 48},
		99:     {0x87da4850, 99, 285},
		500:    {0xeff9710, 503, 1051},
		900:    {0x858ec6ff, 898, 1738},
		1500:   {0x6396eb94, 1501, 2724},
		3000:   {0x5b50eae8, 3002, 12304},
		20000:  {0x223a603f, 19989, 12304},
		100000: {0xa36a1205, 100039, 12304},
	}
	b := NewHLL(nil)
	for i := range 100_001 {
		b, _, _ = b.Add(fmt.Appendf(nil, "element:%d", i), 3000)
		w, look := want[i]
		if !look {
			continue
		}
		h := fnv.New32a()
		h.Write(b)
		if n, ok := b.Count(); h.Sum32() != w.digest || n != w.count || len(b) != w.size || !ok {
			t.Errorf("after %d: digest %#x, count %d, %d bytes; want %#x, %d, %d", i, h.Sum32(), n, len(b),
				w.digest, w.count, w.size)
		}
	}
}

func TestHLLTruncated(t *testing.T) {
	b := NewHLL(nil)
	for i := range 300 {
		b, _, _ = b.Add(fmt.Appendf(nil, "e%d", i), 3000)
	}
	for n := range len(b) {
		cut := slices.Clone(b[:n])
		if !IsHLL(cut) {
			continue
		}
		var raw Raw
		_, whole := cut.Count()
		_, dense := cut.ToDense()
		if cut.MergeInto(&raw) || whole || dense {
			t.Fatalf("%d of %d bytes are taken for whole", n, len(b))
		}
	}
	if longer := append(slices.Clone(b), 0); longer.MergeInto(new(Raw)) {
		t.Error("a run too many is taken for whole")
	}
	if IsHLL(b[:hllHead-1]) || IsHLL([]byte("HYLL\x02...........")) || IsHLL(make([]byte, HLLDenseSize)) {
		t.Error("what is none is taken for a HyperLogLog")
	}
}

// FuzzHLL: whatever the registers are, nothing panics and nothing grows beyond its limit.
func FuzzHLL(f *testing.F) {
	f.Add([]byte("HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x7f\xff"), 100, byte(3))
	f.Add([]byte("HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x84\x84\x00\x50"), 3, byte(60))
	f.Fuzz(func(t *testing.T, b []byte, register int, n byte) {
		if !IsHLL(b) {
			return
		}
		register, n = int(uint(register)%Registers), n%RegisterMax+1
		h := HLL(slices.Clone(b))
		_, ok := h.Count()
		var raw Raw
		if h.MergeInto(&raw) != ok {
			t.Fatal("Count and MergeInto disagree")
		}
		after, changed, set := h.Set(register, n, 3000)
		if ok && (!set || changed != (raw[register] < n)) {
			t.Fatalf("set: %v, changed: %v", set, changed)
		}
		if ok {
			raw[register] = max(raw[register], n)
			if rawOf(t, after) != raw {
				t.Fatal("registers differ")
			}
		}
		if len(after) > max(HLLDenseSize, len(b)+4) {
			t.Fatalf("%d bytes of %d", len(after), len(b))
		}
	})
}

func TestNoAllocation(t *testing.T) {
	b := NewHLL(make([]byte, 0, HLLDenseSize))
	element := []byte("element:00000")
	var raw Raw
	if n := testing.AllocsPerRun(5000, func() {
		for i := len(element) - 1; ; i-- {
			element[i]++
			if element[i] <= '9' {
				break
			}
			element[i] = '0'
		}
		b, _, _ = b.Add(element, 3000)
		b.MergeInto(&raw)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkLoops(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 1))
	const size = 16 << 20
	x, y := randomBytes(rng, size), randomBytes(rng, size)
	run := func(name string, f func()) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(size)
			for b.Loop() {
				f()
			}
		})
	}
	run("count", func() { Count(x) })
	run("count in Go", func() { countGo(x) })
	run("and", func() { And(x, y) })
	run("xor", func() { Xor(x, y) })
	clear(x)
	run("find set", func() { Find(x, true) })
	Not(x)
	run("find clear", func() { Find(x, false) })
	dense := randomBytes(rng, DenseBytes)
	var raw Raw
	b.Run("merge", func(b *testing.B) {
		for b.Loop() {
			raw.Merge(dense)
		}
	})
	b.Run("merge in Go", func(b *testing.B) {
		for b.Loop() {
			mergeGo(&raw, dense, 0)
		}
	})
	b.Run("pack", func(b *testing.B) {
		for b.Loop() {
			raw.Pack(dense)
		}
	})
	b.Run("count registers", func(b *testing.B) {
		for b.Loop() {
			raw.Count()
		}
	})
}
