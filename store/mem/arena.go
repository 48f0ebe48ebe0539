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

	// The arena's pages are 4 KiB on every system, so that sizes do not depend on the kernel. System calls work on the
	// system's pages, which may be larger; see Arena.systemPage.
	pageShift = 12
	pageBytes = 1 << pageShift
	pageUnits = pageBytes / 8

	// ReserveMax is the most address space that an arena reserves: all that a Ref of RefBits bits can address.
	ReserveMax = 1 << (RefBits + 3)
	reserveMin = 64 << 20

	// populateMin is the size from which fresh pages are faulted in by one system call instead of one by one.
	populateMin = 256 << 10
)

// Options configures an arena. The zero value selects the defaults.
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

	// spans holds the span records, indexed by id; id 0 means none.
	spans []span
	// owner maps a page number to the id of its span. It is valid for the first and last page of every span, and for all
	// pages of a slab.
	owner   []uint32
	classes [classes]slabClass
	// free holds the free spans, indexed by spanDirty and spanClean.
	free [2]bins

	// spanNext is the lowest span id that has never been used.
	spanNext uint32
	// spanFree is the head of the list of reusable span ids.
	spanFree uint32

	used int64
	// cleanPages counts the free pages that have been returned to the system.
	cleanPages int64
	// dirtyPages counts the free pages that are still resident.
	dirtyPages int64
	// dirtyLow is the minimum of dirtyPages since the last Age.
	dirtyLow int64
	// idlePages is how many dirty pages are due to be returned to the system. It never exceeds dirtyPages.
	idlePages int64

	// top is the first page that has never been used.
	top atomic.Uint32
	// populated is the end of the pages that Prefault has faulted in.
	populated atomic.Uint32
	// committed is the end of the pages that can be accessed.
	committed atomic.Uint32
	// pages is the size of the reserved address space, in pages.
	pages uint32

	// regions are the address ranges of the data pages, of spans and of owner, in that order.
	regions   [3]region
	allowance func() int
	// systemPage is the system's page size in bytes: a power of two, and at least pageBytes.
	systemPage int
	// advise is madvise. Tests replace it to simulate kernels with other page sizes.
	advise func(b []byte, advice int) error

	// moves and stays are the counts that Moves returns.
	moves, stays  uint64
	slabBytesMade int
	// tails is the total of the bytes at the ends of slabs that are too few for an object.
	tails int
}

// New reserves an arena. It fails only if the system refuses even reserveMin bytes of address space.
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

// open sets up the address ranges for size bytes of pages and for their metadata. limit is the process's limit on
// address space, or 0 if it has none.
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
	a.top.Store(1) // Page 0 stays unused, so that no allocation has Ref 0.
	return nil
}

// Close unmaps the arena. Every slice and pointer into it is invalid afterwards.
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

// AllocRoom is Alloc for n bytes of which the caller is about to write only the first written bytes. The others cost no
// resident memory until they are touched.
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

// LeadBytes is the size of the extra space in front of an allocation from AllocLed.
const LeadBytes = pageBytes

// AllocLed allocates n bytes (n > 32 KiB) without touching them, preceded by LeadBytes that do not count as used and
// are freed with them. r refers to the n bytes; all covers the lead too.
func (a *Arena) AllocLed(n int) (r Ref, all []byte) {
	lead, _ := a.allocLarge(LeadBytes + n)
	page := uint32(lead / pageUnits)
	id := a.owner[page]
	a.spans[id].lead, a.owner[page+1] = 1, id
	a.used -= LeadBytes
	return lead + pageUnits, a.Bytes(lead, LeadBytes+n)
}

// RefOf returns the Ref of b's first byte if b starts on a page boundary within the arena, and 0 otherwise.
func (a *Arena) RefOf(b []byte) Ref {
	offset := uintptr(unsafe.Pointer(unsafe.SliceData(b))) - uintptr(a.base)
	if offset >= uintptr(a.Reserved()) || offset%pageBytes != 0 {
		return 0
	}
	return Ref(offset >> 3)
}

// AllocZero is Alloc of zeroed memory. For n > 32 KiB, pages that are fresh from the system are already zero and are
// not touched, so even a huge allocation is quick.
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

// allocLarge allocates a separate span for n bytes. It also returns the pages' previous state: unless that is
// spanDirty, they are zero.
func (a *Arena) allocLarge(n int) (Ref, spanState) {
	id := a.takePages(pagesOf(n))
	sp := &a.spans[id]
	was := sp.state
	sp.state, sp.lead = spanLarge, 0
	a.used += int64(sp.pages) << pageShift
	return Ref(sp.start) * pageUnits, was
}

// Free frees the allocation at r. n is the size given to Alloc, or any size with the same Cap.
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

// Prefetch hints the processor to load the cache line at r.
func (a *Arena) Prefetch(r Ref) {
	prefetch(unsafe.Add(a.base, uintptr(r)<<3))
}

// PrefetchAll prefetches the cache line at each of refs, in a loop so tight that the misses overlap.
func (a *Arena) PrefetchAll(refs []Ref) { prefetchAll(a.base, refs) }

// PrefetchRange prefetches every cache line of the n bytes at r.
func (a *Arena) PrefetchRange(r Ref, n int) {
	const lineUnits = 64 / 8
	for at, end := r&^(lineUnits-1), r+Ref(n+7)/8; at < end; at += lineUnits {
		a.Prefetch(at)
	}
}

// Used returns the bytes handed out, each allocation rounded up to its Cap.
func (a *Arena) Used() int { return int(a.used) }

// Active returns the bytes of the pages that are not free: those of slabs and of large allocations.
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
