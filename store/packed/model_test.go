package packed

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// sampleText returns a random text, covering all encodings and their boundaries.
func sampleText(rng *rand.Rand) []byte {
	switch rng.IntN(6) {
	case 0:
		return strconv.AppendInt(nil, rng.Int64N(300)-150, 10)
	case 1: // a number near a power of two, where widths change
		edge := int64(1)<<rng.IntN(63) + rng.Int64N(3) - 1
		return strconv.AppendInt(nil, edge*(rng.Int64N(2)*2-1), 10)
	case 2:
		return strconv.AppendInt(nil, []int64{math.MaxInt64, math.MinInt64}[rng.IntN(2)], 10)
	case 3:
		return fmt.Appendf(nil, "0%d", rng.IntN(10)) // The leading zero keeps this from being encoded as a number.
	case 4:
		n := []int{0, 62, 63, 64, 65, 121, 125, 126, 127, 128}[rng.IntN(10)]
		return bytes.Repeat([]byte{byte(rng.IntN(256))}, n)
	default:
		n := []int{4093, 4094, 4095, 4096, 16_376, 16_384, 70_000}[rng.IntN(7)]
		if rng.IntN(20) != 0 {
			n = rng.IntN(40)
		}
		return bytes.Repeat([]byte("x"), n)
	}
}

// checkRun compares a sequence of packed elements with want, reading it from both ends and as a listpack.
func checkRun(t *testing.T, run []byte, want [][]byte) {
	t.Helper()
	lp := AppendListpack(nil, run, len(want))
	var got [][]byte
	if why := WalkListpack(lp, func(e Element) { got = append(got, e.Append(nil)) }); why != "" {
		t.Fatalf("of %q: %s", want, why)
	}
	if !slices.EqualFunc(got, want, bytes.Equal) || !bytes.Equal(Run(lp), run) {
		t.Fatalf("walked %q, want %q", got, want)
	}
	rest := run
	for _, text := range want {
		e, size := First(rest)
		if !e.Equal(text) || e.Len() != len(text) || size != SizeOf(text) || Size(rest) != size {
			t.Fatalf("element %q is %+v of %d bytes", text, e, size)
		}
		rest = rest[size:]
	}
	for _, text := range slices.Backward(want) {
		e, size := Last(run)
		if !e.Equal(text) || size != SizeOf(text) {
			t.Fatalf("from behind, element %q is %+v of %d bytes", text, e, size)
		}
		run = run[:len(run)-size]
	}
}

func TestRunModel(t *testing.T) {
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 1))
		var run []byte
		var want [][]byte
		for range 200 {
			text := sampleText(rng)
			at := 0
			if len(want) > 0 {
				at = rng.IntN(len(want))
			}
			from := Skip(run, at, len(want))
			switch op := rng.IntN(5); {
			case op == 0 || len(want) == 0:
				run, want = Append(run, text), append(want, text)
			case op == 1:
				run = slices.Insert(run, from, Append(nil, text)...)
				want = slices.Insert(want, at, text)
			case op == 2:
				run = slices.Replace(run, from, from+Size(run[from:]), Append(nil, text)...)
				want[at] = text
			case op == 3:
				run = slices.Delete(run, from, from+Size(run[from:]))
				want = slices.Delete(want, at, at+1)
			default:
				if e, _ := First(run[from:]); !e.Equal(want[at]) {
					t.Fatalf("seed %d: element %d is %+v, want %q", seed, at, e, want[at])
				}
			}
			checkRun(t, run, want)
		}
	}
}

func TestIntsetModel(t *testing.T) {
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 2))
		var s Intset
		var want []int64
		for range 300 {
			n := rng.Int64N(50) - 25
			if rng.IntN(20) == 0 {
				n = int64(rng.Uint64()) >> rng.IntN(64)
			}
			i, found := slices.BinarySearch(want, n)
			if at, ok := s.Find(n); at != i || ok != found {
				t.Fatalf("seed %d: found %d at %d (%v), want %d (%v)", seed, n, at, ok, i, found)
			}
			switch {
			case !found:
				size := s.SizeWith(n)
				if rng.IntN(2) == 0 { // Give s enough capacity for an insert in place.
					s = append(make(Intset, 0, size), s...)
				}
				was := s
				s = s.Insert(i, n)
				want = slices.Insert(want, i, n)
				if len(s) != size || cap(was) >= size && &s[0] != &was[:1][0] {
					t.Fatalf("seed %d: %d bytes with %d, told %d", seed, len(s), n, size)
				}
			case rng.IntN(3) == 0:
				s, want = s.Delete(i), slices.Delete(want, i, i+1)
			}
			if len(s) == 0 {
				continue
			}
			var got []int64
			saved := s.ForFile(new([]byte))
			if why := WalkIntset(saved, func(e Element) { got = append(got, e.Num) }); why != "" {
				t.Fatalf("seed %d: %s", seed, why)
			}
			if len(want) > 0 {
				loaded := make(Intset, saved.NarrowSize())
				saved.CopyTo(loaded)
				if again := loaded.ForFile(new([]byte)); len(loaded) > len(s) || !bytes.Equal(again, saved) {
					t.Fatalf("seed %d: %x is loaded as %x, and saved as %x", seed, saved, loaded, again)
				}
			}
			if !slices.Equal(got, want) || s.Len() != len(want) {
				t.Fatalf("seed %d: %v, want %v", seed, got, want)
			}
		}
	}
}

// TestIntsetSift compares Sift with a Find of each number, in sets that are sparser and denser than the numbers.
func TestIntsetSift(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	rising := func(n int) (numbers []int64) {
		for range n {
			numbers = append(numbers, rng.Int64N(600)-300)
		}
		slices.Sort(numbers)
		return slices.Compact(numbers)
	}
	for range 500 {
		members := rising(rng.IntN(1 << rng.IntN(10)))
		numbers := rising(rng.IntN(1 << rng.IntN(10)))
		in := rng.IntN(2) == 0
		s := make(Intset, IntsetSize(members))
		WriteIntset(s, members)
		want := slices.DeleteFunc(slices.Clone(numbers), func(n int64) bool { return slices.Contains(members, n) != in })
		if got := s.Sift(slices.Clone(numbers), in); !slices.Equal(got, want) {
			t.Fatalf("%v sifted by %v, in: %v: got %v", numbers, members, in, got)
		}
	}
}

// TestIntsetWidths checks that the width is that of the widest number ever added.
func TestIntsetWidths(t *testing.T) {
	var s Intset
	for _, c := range []struct {
		n              int64
		memory, inFile int
	}{
		{1, 2, 2}, {math.MinInt16, 2, 2}, {math.MaxInt16 + 1, 3, 4}, {-1 << 23, 3, 4}, {1 << 23, 4, 4},
		{math.MinInt32, 4, 4}, {math.MaxInt32 + 1, 5, 8}, {1 << 39, 6, 8}, {1 << 47, 7, 8}, {math.MinInt64, 8, 8},
	} {
		at, _ := s.Find(c.n)
		s = s.Insert(at, c.n)
		if inFile := s.ForFile(new([]byte)).width(); s.width() != c.memory || inFile != c.inFile {
			t.Errorf("widths %d and %d with %d, want %d and %d", s.width(), inFile, c.n, c.memory, c.inFile)
		}
	}
	at, _ := s.Find(math.MinInt64)
	if s = s.Delete(at); s.width() != 8 {
		t.Errorf("width %d after the widest went", s.width())
	}
}

// walks maps each format that files can contain to its Walk function.
var walks = map[string]func([]byte, func(Element)) string{
	"listpack": WalkListpack, "intset": WalkIntset, "ziplist": WalkZiplist, "zipmap": WalkZipmap,
}

// wholeForms returns a valid example of each format.
func wholeForms() map[string][]byte {
	var run []byte
	texts := []string{"1", "-5", "4000", "30000", "8000000", "2000000000", "90000000000", "text", "", "01"}
	for _, s := range append(texts, string(bytes.Repeat([]byte("y"), 200))) {
		run = Append(run, []byte(s))
	}
	var s Intset
	for _, n := range []int64{3, 70_000, -9, 1 << 40} {
		at, _ := s.Find(n)
		s = s.Insert(at, n)
	}
	return map[string][]byte{
		"listpack": AppendListpack(nil, run, len(texts)+1),
		"intset":   s.ForFile(new([]byte)),
		"ziplist":  []byte("\x14\x00\x00\x00\x10\x00\x00\x00\x03\x00\x00\x02hi\x04\xf3\x02\xfe\x07\xff"),
		"zipmap":   []byte("\x02\x01a\x01\x00b\x02cc\x03\x02ddd..\xff"),
	}
}

// TestTruncated checks that every format is rejected when it is truncated, or has an extra byte at its end.
func TestTruncated(t *testing.T) {
	for name, whole := range wholeForms() {
		walk := walks[name]
		if why := walk(whole, func(Element) {}); why != "" {
			t.Fatalf("%s %x: %s", name, whole, why)
		}
		for n := range whole {
			if walk(whole[:n:n], func(Element) {}) == "" {
				t.Errorf("%s is accepted with %d of %d bytes", name, n, len(whole))
			}
		}
		if walk(append(slices.Clone(whole), end), func(Element) {}) == "" {
			t.Errorf("%s is accepted with a byte too many", name)
		}
	}
}

// TestDamaged flips each bit. The damage must be detected or harmless: whatever a walk accepts must be readable to its
// end.
func TestDamaged(t *testing.T) {
	for name, whole := range wholeForms() {
		for at := range whole {
			for bit := range 8 {
				b := slices.Clone(whole)
				b[at] ^= 1 << bit
				readAccepted(t, name, b)
			}
		}
	}
}

// readAccepted reads b with the functions that trust their input, provided that its Walk function accepts it.
func readAccepted(t *testing.T, name string, b []byte) {
	t.Helper()
	var walked []Element
	if why := walks[name](b, func(e Element) { walked = append(walked, e) }); why != "" {
		return
	}
	switch name {
	case "intset":
		for i, e := range walked {
			if at, ok := Intset(b).Find(e.Num); !ok || at != i || Intset(b).At(i) != e.Num {
				t.Fatalf("intset %x: %d is found at %d (%v)", b, e.Num, at, ok)
			}
		}
	case "listpack":
		run := Run(b)
		for _, want := range walked {
			e, size := First(run)
			if e.IsNum != want.IsNum || e.Num != want.Num || !bytes.Equal(e.Text, want.Text) {
				t.Fatalf("listpack %x: %+v, walked %+v", b, e, want)
			}
			run = run[size:]
		}
		run = Run(b)
		for _, want := range slices.Backward(walked) {
			e, size := Last(run)
			if e.IsNum != want.IsNum || e.Num != want.Num || !bytes.Equal(e.Text, want.Text) {
				t.Fatalf("listpack %x from behind: %+v, walked %+v", b, e, want)
			}
			run = run[:len(run)-size]
		}
	}
}

func FuzzWalk(f *testing.F) {
	for _, whole := range wholeForms() {
		f.Add(whole)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for name := range walks {
			readAccepted(t, name, b)
		}
	})
}

func BenchmarkRun(b *testing.B) {
	var run []byte
	for i := range 500 {
		run = Append(run, fmt.Appendf(nil, "element:%06d", i))
	}
	b.Run("append", func(b *testing.B) {
		text, room := []byte("element:000000"), make([]byte, 0, 64)
		for b.Loop() {
			room = Append(room[:0], text)
		}
	})
	b.Run("walk 500", func(b *testing.B) {
		for b.Loop() {
			for rest := run; len(rest) > 0; {
				_, size := First(rest)
				rest = rest[size:]
			}
		}
		b.ReportMetric(float64(len(run))/500, "B/element")
	})
	b.Run("intset find of 500", func(b *testing.B) {
		var s Intset
		for i := range int64(500) {
			s = s.Insert(int(i), i*7)
		}
		n := int64(0)
		for b.Loop() {
			n = (n + 7*13) % 3500
			s.Find(n)
		}
		b.ReportMetric(float64(len(s))/500, "B/element")
	})
}

// TestNoAllocation checks that reading and writing a sequence of packed elements does not allocate.
func TestNoAllocation(t *testing.T) {
	room, text := make([]byte, 0, 256), []byte("some text")
	if n := testing.AllocsPerRun(100, func() {
		run := Append(AppendInt(Append(room, text), 70_000), []byte("123456"))
		e, size := First(run)
		_, back := Last(run)
		if !e.Equal(text) || size+back > len(run) {
			t.Fatal("wrong element")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
