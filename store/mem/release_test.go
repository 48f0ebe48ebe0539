package mem

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// playKernel replaces the arena's madvise with a simulation of a kernel with the given page size, which refuses an
// unaligned address and rounds lengths up. It returns the set of pages that this kernel has taken back.
func playKernel(t *testing.T, a *Arena, page int) (released map[int]bool) {
	t.Helper()
	if page < a.systemPage {
		t.Skipf("the real pages have %d bytes", a.systemPage)
	}
	released = map[int]bool{}
	a.systemPage = page
	a.advise = func(b []byte, advice int) error {
		start := int(uintptr(unsafe.Pointer(unsafe.SliceData(b))) - uintptr(a.base))
		if start%page != 0 {
			t.Errorf("advice %d for offset %d, which is not aligned", advice, start)
			return unix.EINVAL
		}
		end := roundUp(start+len(b), page)
		for at := start; at < end && advice == unix.MADV_DONTNEED; at += page {
			released[at] = true
		}
		return unix.Madvise(a.between(start, end), advice)
	}
	return released
}

func TestReleaseWithLargerSystemPages(t *testing.T) {
	for _, page := range []int{4 << 10, 16 << 10, 64 << 10} {
		t.Run(fmt.Sprint(page), func(t *testing.T) {
			a := newArena(t, Options{})
			released := playKernel(t, a, page)
			r := rand.New(rand.NewPCG(1, uint64(page)))
			var blocks []block
			free := func(i int) {
				b := blocks[i]
				if n := bytes.Count(a.Bytes(b.ref, b.n), []byte{b.seed}); n != b.n {
					t.Fatalf("%d bytes of %+v have changed", b.n-n, b)
				}
				a.Free(b.ref, b.n)
				blocks = append(blocks[:i], blocks[i+1:]...)
			}
			for step := range 3000 {
				if len(blocks) > 50 {
					free(r.IntN(len(blocks)))
				}
				b := block{n: 1 + r.IntN(3*mediumMax), seed: byte(step) | 1}
				b.ref = a.AllocZero(b.n)
				if n := bytes.Count(a.Bytes(b.ref, b.n), []byte{0}); n != b.n {
					t.Fatalf("%d bytes of %+v are not zero", b.n-n, b)
				}
				copy(a.Bytes(b.ref, b.n), bytes.Repeat([]byte{b.seed}, b.n))
				blocks = append(blocks, b)
				if step%7 == 0 {
					a.Purge()
					a.Prefault(1 << 16)
				}
			}
			for len(blocks) > 0 {
				free(r.IntN(len(blocks)))
				a.Purge()
			}
			check(t, a)
			for at := page; at+page <= int(a.top.Load())<<pageShift; at += page {
				if !released[at] {
					t.Fatalf("the page at %d was never given back", at)
				}
			}
		})
	}
}

func TestOnlyIdlePagesAreReleased(t *testing.T) {
	a := newArena(t, Options{})
	const big, budget = 40 << 20, 3 << 20
	alloc := func() Ref { return a.AllocRoom(big, 0) }
	a.Free(alloc(), big)
	for range 3 {
		a.Age()
		if a.Idle() != 0 {
			t.Fatalf("%d bytes are idle, though they are needed in every period", a.Idle())
		}
		a.Free(alloc(), big)
	}
	a.Age()
	a.Age()
	full := a.Resident()
	for range big / budget {
		before := a.Resident()
		a.Release(budget)
		if given := before - a.Resident(); given != budget {
			t.Fatalf("one step gave %d bytes", given)
		}
		check(t, a)
	}
	if given := full - a.Resident(); a.Idle() != 0 || given != big-retainPages<<pageShift {
		t.Errorf("%d bytes were given back, %d are idle", given, a.Idle())
	}
}

func TestPagesThatDoNotFitAreIdleAtOnce(t *testing.T) {
	a := newArena(t, Options{})
	const big = 8 << 20
	r := a.AllocRoom(big, 0)
	a.Alloc(8)
	a.Free(r, big)
	a.AllocRoom(2*big, 0)
	if want := big - retainPages<<pageShift; a.Idle() != want {
		t.Errorf("%d bytes are idle, want %d", a.Idle(), want)
	}
}

// TestDriftingSizesReuseDirtyPages frees every other two-page slab, then allocates a size whose slabs usually have five
// pages.
func TestDriftingSizesReuseDirtyPages(t *testing.T) {
	const was, is, slabs = 512, 424, 2000
	const perSlab = slabPagesMin * pageBytes / was
	a := newArena(t, Options{})
	refs := make([]Ref, slabs*perSlab)
	for i := range refs {
		refs[i] = a.Alloc(was)
	}
	for i, r := range refs {
		if i/perSlab%2 == 0 {
			a.Free(r, was)
		}
	}
	resident := a.Resident()
	refs = refs[:0]
	for range a.Freed() / 2 / is {
		refs = append(refs, a.Alloc(is))
	}
	if a.Resident() != resident || a.Idle() != 0 || a.Holes() > 4*pageBytes {
		t.Errorf("%d more bytes are resident, %d idle, %d in holes", a.Resident()-resident, a.Idle(), a.Holes())
	}
	for i := 0; i < len(refs); i += 2 {
		a.Free(refs[i], is)
	}
	for moved := true; moved; {
		check(t, a)
		moved = false
		for i := 1; i < len(refs); i += 2 {
			to, ok := a.Move(refs[i], is)
			refs[i], moved = to, moved || ok
		}
	}
	if a.Holes() > 8*pageBytes {
		t.Errorf("%d bytes of holes remain in the short slabs", a.Holes())
	}
}

// TestSurvivorsPinLittle frees all but one in 200 objects of each size, and checks that the survivors keep few pages in
// use.
func TestSurvivorsPinLittle(t *testing.T) {
	for _, n := range []int{232, 328, 520, 1100, 5000} {
		a := newArena(t, Options{})
		refs := make([]Ref, 4000)
		for i := range refs {
			refs[i] = a.Alloc(n)
		}
		full := a.Active()
		if full > a.Used()*105/100 {
			t.Errorf("size %d: %d bytes take %d", n, a.Used(), full)
		}
		for i, r := range refs {
			if i%200 != 0 {
				a.Free(r, n)
			}
		}
		if a.Active() > full/3 {
			t.Errorf("size %d: %d of %d bytes are still held", n, a.Active(), full)
		}
	}
}
