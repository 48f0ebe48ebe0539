package mem

import (
	"math/rand/v2"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func newArena(t testing.TB, o Options) *Arena {
	t.Helper()
	a, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	return a
}

func check(t testing.TB, a *Arena) {
	t.Helper()
	if err := a.Check(); err != nil {
		t.Fatal(err)
	}
}

func TestCap(t *testing.T) {
	last := 0
	for n := 1; n <= 3*mediumMax; n++ {
		c := Cap(n)
		switch {
		case c < n, c < last, Cap(c) != c, c%8 != 0:
			t.Fatalf("Cap(%d) = %d after %d, Cap of that %d", n, c, last, Cap(c))
		case n <= smallMax && c-n >= 8, n > smallMax && float64(c-n) > 0.125*float64(n):
			t.Fatalf("Cap(%d) = %d wastes too much", n, c)
		}
		if n <= mediumMax {
			class, size := classOf(n)
			if size != c || class >= classes || classUnits(class)*8 != uint32(size) {
				t.Fatalf("classOf(%d) = %d, %d; Cap %d", n, class, size, c)
			}
		}
		last = c
	}
}

// block is what the model knows of an allocation.
type block struct {
	ref  Ref
	n    int
	seed byte
}

func (b block) fill(a *Arena) {
	for _, p := range pattern(b) {
		a.Bytes(b.ref, b.n)[p] = b.seed + byte(p)
	}
}

func (b block) intact(a *Arena) bool {
	for _, p := range pattern(b) {
		if a.Bytes(b.ref, b.n)[p] != b.seed+byte(p) {
			return false
		}
	}
	return true
}

// pattern returns the offsets of the bytes of b that the test writes and checks, including the first and last.
func pattern(b block) []int { return []int{0, b.n / 3, b.n / 2, b.n - 1} }

func size(r *rand.Rand) int {
	switch r.IntN(10) {
	case 0:
		return 1 + r.IntN(4*mediumMax)
	case 1:
		return 1 + r.IntN(mediumMax)
	default:
		return 1 + r.IntN(smallMax)
	}
}

// TestModel allocates and frees at random, and checks that no allocation ever changes another's bytes.
func TestModel(t *testing.T) {
	a := newArena(t, Options{})
	r := rand.New(rand.NewPCG(1, 1))
	var blocks []block
	used := 0
	for step := range 40_000 {
		growing := step/4000%2 == 0
		if len(blocks) == 0 || r.IntN(10) < 5 == growing || r.IntN(10) < 2 {
			b := block{n: size(r), seed: byte(step) | 1}
			b.ref = a.Alloc(b.n)
			b.fill(a)
			used += Cap(b.n)
			blocks = append(blocks, b)
		} else {
			i := r.IntN(len(blocks))
			b := blocks[i]
			if !b.intact(a) {
				t.Fatalf("step %d: block %+v changed", step, b)
			}
			a.Free(b.ref, b.n)
			used -= Cap(b.n)
			blocks[i] = blocks[len(blocks)-1]
			blocks = blocks[:len(blocks)-1]
		}
		if r.IntN(500) == 0 {
			a.Age()
			a.Release(r.IntN(4 << 20))
		}
		if step%1000 == 0 {
			check(t, a)
		}
	}
	if a.Used() != used {
		t.Fatalf("used %d, want %d", a.Used(), used)
	}
	for _, b := range blocks {
		if !b.intact(a) {
			t.Fatalf("block %+v changed", b)
		}
		a.Free(b.ref, b.n)
	}
	check(t, a)
	a.Purge()
	check(t, a)
	if a.Used() != 0 || a.Resident() != pageBytes {
		t.Fatalf("after freeing all: used %d, resident %d", a.Used(), a.Resident())
	}
}

// TestSpansMerge frees neighbours in every order, and checks that they merge into one span and that it is reused.
func TestSpansMerge(t *testing.T) {
	const big = 10 * mediumMax
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		a := newArena(t, Options{ReserveBytes: reserveMin})
		var refs [3]Ref
		for i := range refs {
			refs[i] = a.Alloc(big)
		}
		fence := a.Alloc(big)
		for _, i := range order {
			a.Free(refs[i], big)
			check(t, a)
		}
		top := a.top.Load()
		if whole := a.Alloc(3 * big); whole != refs[0] || a.top.Load() != top {
			t.Errorf("order %v: three neighbours did not make one span", order)
		}
		a.Free(fence, big)
		check(t, a)
	}
}

// TestOutOfMemory fills an arena to its end.
func TestOutOfMemory(t *testing.T) {
	a := newArena(t, Options{ReserveBytes: 1}) // This is raised to reserveMin.
	if a.Reserved() != reserveMin {
		t.Errorf("reserved %d", a.Reserved())
	}
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
		check(t, a)
	}()
	for range reserveMin / (1 << 20) {
		a.Alloc(1 << 20)
	}
}

// TestPrefault prefaults concurrently while the owner allocates and writes. Prefaulting must not change any byte.
func TestPrefault(t *testing.T) {
	a := newArena(t, Options{})
	done := make(chan struct{})
	stop := make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-stop:
				return
			default:
				a.Prefault(1 << 20)
			}
		}
	}()
	a.AllocZero(prefaultFromPages << pageShift)
	var blocks []block
	for i := range 20_000 {
		if i%5000 == 1000 {
			a.PrefaultForLoad()
		} else if i%5000 == 3000 {
			a.ReleasePrefaulted()
		}
		b := block{n: 1 + i%2000, seed: byte(i)}
		b.ref = a.Alloc(b.n)
		b.fill(a)
		blocks = append(blocks, b)
	}
	close(stop)
	<-done
	for _, b := range blocks {
		if !b.intact(a) {
			t.Fatalf("block %+v changed", b)
		}
	}
	a.ReleasePrefaulted()
	a.Prefault(2 << 20)
	if top := a.top.Load(); a.Prefault(2<<20) != 0 || a.Resident() != int(top+top/prefaultParts)<<pageShift {
		t.Errorf("resident %d, top %d", a.Resident(), int(a.top.Load())<<pageShift)
	}
}

func TestALoadTakesWholeChunksAndGivesTheRestBack(t *testing.T) {
	a := newArena(t, Options{})
	a.Alloc(1 << 20)
	used := a.Resident()
	if a.Prefault(4<<20) != 0 {
		t.Error("a small arena is touched ahead outside a load")
	}
	var huge []uintptr
	advise := a.advise
	a.advise = func(b []byte, advice int) error {
		if advice == unix.MADV_HUGEPAGE {
			huge = append(huge, uintptr(unsafe.Pointer(&b[0]))|uintptr(len(b)))
		}
		return advise(b, advice)
	}
	a.PrefaultForLoad()
	if n := a.Resident() - used; n <= 2<<20 || n > 5<<20 || len(huge) == 0 || huge[0]%(2<<20) != 0 {
		t.Errorf("%d bytes touched, huge pages at %x", n, huge)
	}
	a.ReleasePrefaulted()
	if a.Resident() > used+a.systemPage {
		t.Errorf("%d bytes are resident for %d", a.Resident(), used)
	}
}

func TestRepeatedFreeIsFound(t *testing.T) {
	a := newArena(t, Options{ReserveBytes: reserveMin})
	x, y := a.Alloc(24), a.Alloc(24)
	a.Alloc(24)
	a.Free(x, 24)
	a.Free(y, 24)
	a.Free(x, 24)
	if a.Check() == nil {
		t.Error("an object was freed twice, and Check did not notice")
	}
}

func TestAlignment(t *testing.T) {
	a := newArena(t, Options{})
	for n := 64; n <= 2*mediumMax; n += 64 {
		for range 3 {
			if r := a.Alloc(n); r*8%64 != 0 {
				t.Fatalf("%d bytes at %d", n, r*8)
			}
		}
	}
}

func BenchmarkAllocFree(b *testing.B) {
	a := newArena(b, Options{})
	var refs [1024]Ref
	for i := range refs {
		refs[i] = a.Alloc(88)
	}
	i := 0
	for b.Loop() {
		at := i * 7919 % len(refs)
		a.Free(refs[at], 88)
		refs[at] = a.Alloc(88)
		i++
	}
}

// TestAllocZero checks AllocZero on never-used, dirty and clean memory.
func TestAllocZero(t *testing.T) {
	a := newArena(t, Options{})
	sizes := []int{8, 100, 4096, mediumMax, mediumMax + 1, 64 << 10, 100_001}
	for round := range 3 {
		var refs []Ref
		for _, n := range sizes {
			r := a.AllocZero(n)
			refs = append(refs, r)
			for i, c := range a.Bytes(r, n) {
				if c != 0 {
					t.Fatalf("round %d, %d bytes: %d at %d", round, n, c, i)
				}
			}
			b := a.Bytes(r, n)
			for i := range b {
				b[i] = 0xee
			}
		}
		for i, r := range refs {
			a.Free(r, sizes[i])
		}
		if round == 1 {
			a.Purge()
		}
	}
	if err := a.Check(); err != nil || a.Used() != 0 {
		t.Fatalf("%v, %d used", err, a.Used())
	}
}

// TestMove frees three in four allocations at random. Moving the others must then free most slabs, and preserve every
// byte.
func TestMove(t *testing.T) {
	a := newArena(t, Options{})
	rng := rand.New(rand.NewPCG(1, 1))
	const n = 48
	var refs []Ref
	for i := range 100_000 {
		r := a.Alloc(n)
		*At[uint64](a, r) = uint64(i)
		*At[uint64](a, r+n/8-1) = uint64(i)
		refs = append(refs, r)
	}
	kept := map[int]Ref{}
	for i, r := range refs {
		if rng.IntN(4) == 0 {
			kept[i] = r
		} else {
			a.Free(r, n)
		}
	}
	a.Purge()
	before := a.Resident()
	for moved := true; moved; {
		moved = false
		for i, r := range kept {
			to, ok := a.Move(r, n)
			kept[i], moved = to, moved || ok
		}
	}
	check(t, a)
	a.Purge()
	if used, after := a.Used(), a.Resident(); after > used*11/10+slabPagesMin*pageBytes || before < 2*used {
		t.Errorf("%d bytes used, %d resident before, %d after", used, before, after)
	}
	for i, r := range kept {
		if *At[uint64](a, r) != uint64(i) || *At[uint64](a, r+n/8-1) != uint64(i) {
			t.Fatalf("allocation %d has moved without its bytes", i)
		}
	}
	large := a.Alloc(mediumMax + 1)
	if to, ok := a.Move(large, mediumMax+1); ok || to != large {
		t.Error("pages of their own have moved")
	}
}
