package mem

import (
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// chunkPages are touched by one system call. They are a huge page of the usual kernels.
	chunkPages = 2 << 20 >> pageShift
	// prefaultParts bounds what is touched ahead, and may never be used, to one part in so many of the arena.
	prefaultParts = 64
	// Below prefaultFromPages that part is used up too soon to spare commands anything.
	prefaultFromPages = 64 << 20 >> pageShift
	// loadAheadPagesMax is all that is usually committed above the top.
	loadAheadPagesMax = 2 * aheadPages
)

// Prefault touches the next n never-used bytes at the arena's top, so that the goroutine that owns the arena does not
// wait for the system to zero them. It may run in other goroutines beside all methods except Close. A small arena gets
// less than n, or nothing. It returns the bytes newly touched: zero when there was nothing to do.
func (a *Arena) Prefault(n int) int {
	from, to := a.untouched(n)
	return a.touch(from, to, false)
}

// PrefaultForLoad is Prefault for an arena that grows as fast as it can. It stays ahead of Prefault, and takes huge
// pages, which cost a fraction of as many small ones. At other times they are not worth the risk: the kernel may have
// to compact memory for one, and commands would wait meanwhile.
func (a *Arena) PrefaultForLoad() {
	if top := a.top.Load(); top >= chunkPages/4 {
		ahead := min(2*chunkPages+top/prefaultParts, loadAheadPagesMax)
		a.touch(max(top, a.populated.Load()), min(a.chunkOf(top+ahead), a.committed.Load()), true)
	}
}

func (a *Arena) touch(from, to uint32, huge bool) (touched int) {
	for from < to {
		end := min(to, a.chunkOf(from)+chunkPages)
		b := a.between(int(from)<<pageShift, int(end)<<pageShift)
		if huge && end-from == chunkPages {
			a.populateHuge(b)
		} else {
			a.populate(b)
		}
		a.populated.Store(end)
		from, touched = end, touched+len(b)
	}
	return touched
}

// chunkOf returns the first page of a page's chunk, which is aligned in the address space. That of the first chunk may
// wrap around.
func (a *Arena) chunkOf(page uint32) uint32 {
	return page - (uint32(uintptr(a.base)>>pageShift)+page)%chunkPages
}

// ReleasePrefaulted gives back what Prefault has touched and nothing has used.
func (a *Arena) ReleasePrefaulted() {
	from, to := roundUp(int(a.top.Load())<<pageShift, a.systemPage), int(a.populated.Load())<<pageShift
	if from < to && a.advise(a.between(from, to), unix.MADV_DONTNEED) == nil {
		a.populated.Store(uint32(from >> pageShift))
	}
}

// Prefaultable reports whether Prefault has something to do. Any goroutine may call it.
func (a *Arena) Prefaultable(n int) bool {
	from, to := a.untouched(n)
	return from < to
}

// untouched returns the pages that Prefault has yet to touch.
func (a *Arena) untouched(n int) (from, to uint32) {
	top := a.top.Load()
	ahead := min(uint64(n)>>pageShift, uint64(top/prefaultParts))
	if top < prefaultFromPages {
		ahead = 0
	}
	return max(top, a.populated.Load()), uint32(min(uint64(top)+ahead, uint64(a.committed.Load())))
}

// populate makes bytes of the arena resident, beginning at a page. It does not change them, as another goroutine may be
// writing there.
func (a *Arena) populate(b []byte) {
	start := int(a.RefOf(b)) << 3
	if a.advise(a.between(roundDown(start, a.systemPage), start+len(b)), unix.MADV_POPULATE_WRITE) == nil {
		return
	}
	for at := 0; at < len(b); at += pageBytes { // Linux before 5.14
		atomic.AddUint32((*uint32)(unsafe.Pointer(&b[at])), 0)
	}
}

// populateHuge is populate of a chunk. A kernel that has no huge page for it gives small ones.
func (a *Arena) populateHuge(b []byte) {
	_ = a.advise(b, unix.MADV_HUGEPAGE)
	a.populate(b)
	_ = a.advise(b, unix.MADV_NOHUGEPAGE) // or the kernel would fill in pages that are given back later
}

// between returns the bytes at offsets start..end.
func (a *Arena) between(start, end int) []byte { return a.Bytes(Ref(start>>3), end-start) }
