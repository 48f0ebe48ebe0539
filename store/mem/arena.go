package mem

import (
	"errors"
	"fmt"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"valkey/internal/invariant"
)

// Ref is the address of an allocation: its offset in the arena in units of 8 bytes. Zero is no allocation.
type Ref uint64

const (
	// RefBits is how many bits a Ref can need.
	RefBits = 40

	// The arena's pages are 4 KiB on every system, so that sizes do not depend on the kernel. System calls take whole
	// pages of the system: see Arena.systemPage.
	pageShift = 12
	pageBytes = 1 << pageShift
	pageUnits = pageBytes / 8

	// ReserveMax is the most address space that an arena asks for: what RefBits can name.
	ReserveMax = 1 << (RefBits + 3)
	reserveMin = 64 << 20

	// populateMin is the size from which fresh pages are faulted in by one system call instead of one by one.
	populateMin = 256 << 10
)

// Options says how an arena is made; the zero value is good.
type Options struct {
	// ReserveBytes is the address space to reserve; less is taken when the system refuses it. Zero is 1 TiB. It bounds
	// what the arena can ever hold and costs nothing until used.
	ReserveBytes int

	// Allowance returns how many more bytes the arena may commit now, or Unlimited. Nil is no limit.
	Allowance func() int
}

// Arena is a region of memory outside the Go heap with an allocator of its own.
type Arena struct {
	base unsafe.Pointer

	spans   []span   // records by id; id 0 is none
	owner   []uint32 // by page: the id of the span whose first or last page it is, of the slab whose page it is
	classes [classes]slabClass
	free    [2]bins // by state: dirty, clean

	spanNext uint32 // lowest id never used
	spanFree uint32 // list of ids given back

	used       int64
	cleanPages int64 // free pages that the system has back
	dirtyPages int64 // free pages that it has not
	dirtyLow   int64 // the fewest dirty pages since the last Age
	idlePages  int64 // dirty pages that are to be given back; never more than there are

	top       atomic.Uint32 // pages from here on were never used
	populated atomic.Uint32 // pages below this were touched ahead by Prefault
	committed atomic.Uint32 // pages below this can be accessed
	pages     uint32        // how many the arena has

	regions    [3]region // of the pages, spans and owner
	allowance  func() int
	systemPage int                              // bytes, a power of two and at least pageBytes
	advise     func(b []byte, advice int) error // madvise; tests play kernels with other page sizes

	moves, stays  uint64 // see Moves
	slabBytesMade int
	tails         int // bytes at the ends of all slabs
}

// New reserves an arena. It fails only when the system grants not even a small range of addresses.
func New(o Options) (*Arena, error) {
	want := o.ReserveBytes
	if want <= 0 {
		want = reserveDefault
	}
	a := &Arena{allowance: o.Allowance, systemPage: unix.Getpagesize(), advise: unix.Madvise}
	if a.allowance == nil {
		a.allowance = func() int { return Unlimited }
	}
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_AS, &limit) != nil || limit.Cur > ReserveMax {
		limit.Cur = 0
	}
	for size := min(max(want, reserveMin), ReserveMax); ; size /= 2 {
		err := a.open(size, int(limit.Cur))
		if err == nil {
			return a, nil
		}
		if size/2 < reserveMin {
			return nil, fmt.Errorf("reserve address space: %w", err)
		}
	}
}

// open finds addresses for size bytes of pages and for their tables. limit is that of the process's address space, 0
// for none.
func (a *Arena) open(size, limit int) (err error) {
	if limit > 0 {
		size = min(size, limit)
	}
	pages := roundDown(size>>pageShift, stepPages)
	spans, owner := roundUp(pages*spanBytes, a.systemPage), roundUp(pages*ownerBytes, a.systemPage)
	var all region
	total := pages<<pageShift + spans + owner
	if limit > 0 {
		all, err = locate(total, limit, a.systemPage)
	} else {
		all, err = reserve(total)
	}
	if err != nil {
		return err
	}
	a.regions[2] = all.cut(owner)
	a.regions[1] = all.cut(spans)
	a.regions[0] = all
	a.pages = uint32(pages)
	if err := a.commit(1); err != nil {
		return errors.Join(err, a.Close())
	}
	a.base = all.base
	a.spans = unsafe.Slice((*span)(a.regions[1].base), pages)
	a.owner = unsafe.Slice((*uint32)(a.regions[2].base), pages)
	a.spanNext = 1
	a.top.Store(1) // page 0 stays unused, so that Ref 0 is nobody's
	return nil
}

// Close gives all memory back. Every slice and pointer into the arena is dead from here on.
func (a *Arena) Close() error {
	var first error
	for i := range a.regions {
		if err := a.regions[i].unmap(); err != nil && first == nil {
			first = fmt.Errorf("unmap arena: %w", err)
		}
	}
	a.base = nil
	a.spans = nil
	a.owner = nil
	return first
}

// Alloc returns n bytes (n > 0) with unspecified content, aligned to 8, and to 64 when n is a multiple of 64. It panics
// if the system has no memory for them: see Ensure.
func (a *Arena) Alloc(n int) Ref {
	invariant.Check(n > 0, "mem: alloc of %d bytes", n)
	if n <= mediumMax {
		class, size := classOf(n)
		return a.allocSlab(class, size)
	}
	return a.AllocRoom(n, n)
}

// AllocRoom is Alloc of n bytes of which the caller is about to write only the first few. The rest costs no resident
// memory until it is touched.
func (a *Arena) AllocRoom(n, written int) Ref {
	if n <= mediumMax {
		return a.Alloc(n)
	}
	r, was := a.allocLarge(n)
	if was != spanDirty && written >= populateMin {
		a.populate(a.Bytes(r, written))
	}
	return r
}

// LeadBytes is how many bytes lie in front of an allocation of AllocLed.
const LeadBytes = pageBytes

// AllocLed is Alloc of n bytes (n > 32 KiB), none of them touched, with LeadBytes more in front that do not count as
// used and are freed with it. It returns all those bytes.
func (a *Arena) AllocLed(n int) (r Ref, all []byte) {
	lead, _ := a.allocLarge(LeadBytes + n)
	page := uint32(lead / pageUnits)
	id := a.owner[page]
	a.spans[id].lead, a.owner[page+1] = 1, id
	a.used -= LeadBytes
	return lead + pageUnits, a.Bytes(lead, LeadBytes+n)
}

// RefOf returns the Ref at which b begins: 0 unless that is the beginning of a page of the arena.
func (a *Arena) RefOf(b []byte) Ref {
	offset := uintptr(unsafe.Pointer(unsafe.SliceData(b))) - uintptr(a.base)
	if offset >= uintptr(a.Reserved()) || offset%pageBytes != 0 {
		return 0
	}
	return Ref(offset >> 3)
}

// AllocZero is Alloc of memory that is zero. Whole pages (n > 32 KiB) that the system gives as zero are not touched, so
// that even a lot of them takes no time.
func (a *Arena) AllocZero(n int) Ref {
	if n > mediumMax {
		r, state := a.allocLarge(n)
		if state == spanDirty {
			clear(a.Bytes(r, n))
		}
		return r
	}
	r := a.Alloc(n)
	clear(a.Bytes(r, n))
	return r
}

// allocLarge returns pages of their own and what they were before: dirty, or zero in any other state.
func (a *Arena) allocLarge(n int) (Ref, spanState) {
	id := a.takePages(pagesOf(n))
	sp := &a.spans[id]
	was := sp.state
	sp.state, sp.lead = spanLarge, 0
	a.used += int64(sp.pages) << pageShift
	return Ref(sp.start) * pageUnits, was
}

// Free takes back an allocation of n bytes; any n with the Cap of the one given to Alloc will do.
func (a *Arena) Free(r Ref, n int) {
	page := uint32(r / pageUnits)
	id := a.owner[page]
	sp := &a.spans[id]
	if n <= mediumMax {
		class, size := classOf(n)
		if invariant.Enabled {
			invariant.Check(sp.state == spanSlab && int(sp.class) == class, "mem: free of %d bytes at %d: span %+v", n, r, *sp)
			mangle(a.Bytes(r, size))
		}
		a.freeSlab(id, r, size)
		return
	}
	if invariant.Enabled {
		invariant.Check(sp.state == spanLarge && sp.start+uint32(sp.lead) == page && sp.usable() == Cap(n),
			"mem: free of %d bytes at %d: span %+v", n, r, *sp)
		mangle(a.Bytes(r, min(n, pageBytes)))
	}
	a.used -= int64(sp.usable())
	a.givePages(id, spanDirty)
}

// Copy returns a copy of an allocation of n bytes.
func (a *Arena) Copy(r Ref, n int) Ref {
	to := a.Alloc(n)
	copy(a.Bytes(to, n), a.Bytes(r, n))
	return to
}

// Bytes returns the n bytes at r, without spare capacity. The slice is valid until the allocation is freed.
func (a *Arena) Bytes(r Ref, n int) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(a.base, uintptr(r)<<3)), n)
}

// At returns the memory at r as a T, which must be free of pointers and need no more than 8-byte alignment.
func At[T any](a *Arena, r Ref) *T {
	return (*T)(unsafe.Add(a.base, uintptr(r)<<3))
}

// Prefetch asks the processor to have the cache line at r at hand soon.
func (a *Arena) Prefetch(r Ref) {
	prefetch(unsafe.Add(a.base, uintptr(r)<<3))
}

// PrefetchAll is Prefetch of many, with so few instructions between them that the misses overlap.
func (a *Arena) PrefetchAll(refs []Ref) { prefetchAll(a.base, refs) }

// PrefetchRange is Prefetch of all lines that n bytes at r lie in.
func (a *Arena) PrefetchRange(r Ref, n int) {
	const lineUnits = 64 / 8
	for at, end := r&^(lineUnits-1), r+Ref(n+7)/8; at < end; at += lineUnits {
		a.Prefetch(at)
	}
}

// Used returns the bytes handed out, each allocation rounded up to its Cap.
func (a *Arena) Used() int { return int(a.used) }

// Active returns the bytes of pages that something lies in.
func (a *Arena) Active() int { return int(int64(a.top.Load())-a.cleanPages-a.dirtyPages) << pageShift }

// Resident returns the bytes of memory that the arena keeps from the system: all pages ever used or prefaulted, less
// those given back. Pages of a fresh slab count before they are touched.
func (a *Arena) Resident() int {
	return (int(max(a.top.Load(), a.populated.Load())) - int(a.cleanPages)) << pageShift
}

// Reserved returns the bytes of address space, the most that the arena can ever hold.
func (a *Arena) Reserved() int { return int(a.pages) << pageShift }

// mangle makes a use after free visible in builds with assertions.
func mangle(b []byte) {
	for i := range b {
		b[i] = 0xdd
	}
}
