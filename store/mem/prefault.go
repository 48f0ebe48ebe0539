package mem

import (
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// chunkPages is how many pages one system call faults in: 2 MiB, the usual size of a huge page.
	chunkPages = 2 << 20 >> pageShift
	// prefaultParts limits prefaulted memory, which may never be used, to 1/prefaultParts of the pages below the top.
	prefaultParts = 64
	// prefaultFromPages is the arena size below which Prefault does nothing. In a smaller arena, the 1/prefaultParts that
	// may be prefaulted would be used up too soon to help.
	prefaultFromPages = 64 << 20 >> pageShift
	// loadAheadPagesMax limits how far PrefaultForLoad runs ahead of the pages in use. It is about as many pages as are
	// usually committed beyond them.
	loadAheadPagesMax = 2 * aheadPages
)

// Prefault faults in the next n never-used bytes at the arena's top, so that the goroutine that owns the arena does not
// wait for the system to zero them. It may run on other goroutines, concurrently with every method but Close. In a
// small arena it does less than n, or nothing. It returns the bytes newly faulted in.
func (a *Arena) Prefault(n int) int {
	from, to := a.untouched(n)
	return a.touch(from, to, false)
}

// PrefaultForLoad is Prefault for an arena that is growing at full speed during a load. It runs further ahead than
// Prefault, and uses huge pages, which are much cheaper to fault in than the same memory in small pages. At other times
// huge pages are not worth the risk: the kernel may have to compact memory for one, and commands would wait meanwhile.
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

// chunkOf returns the first page of the chunk that contains page. Chunks are aligned in the address space, not in the
// arena, so for the first chunk the result may wrap around below zero.
func (a *Arena) chunkOf(page uint32) uint32 {
	return page - (uint32(uintptr(a.base)>>pageShift)+page)%chunkPages
}

// ReleasePrefaulted returns to the system the prefaulted pages that have not been used.
func (a *Arena) ReleasePrefaulted() {
	from, to := roundUp(int(a.top.Load())<<pageShift, a.systemPage), int(a.populated.Load())<<pageShift
	if from < to && a.advise(a.between(from, to), unix.MADV_DONTNEED) == nil {
		a.populated.Store(uint32(from >> pageShift))
	}
}

// Prefaultable returns the bytes that Prefault would fault in. Any goroutine may call it.
func (a *Arena) Prefaultable(n int) int {
	from, to := a.untouched(n)
	return max(int(to)-int(from), 0) << pageShift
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

// populate makes b, which must start at a page of the arena, resident. It does not change the bytes, as another
// goroutine may be writing to them.
func (a *Arena) populate(b []byte) {
	start := int(a.RefOf(b)) << 3
	if a.advise(a.between(roundDown(start, a.systemPage), start+len(b)), unix.MADV_POPULATE_WRITE) == nil {
		return
	}
	for at := 0; at < len(b); at += pageBytes { // Fallback for Linux before 5.14, which lacks that advice.
		atomic.AddUint32((*uint32)(unsafe.Pointer(&b[at])), 0)
	}
}

// populateHuge is populate for one chunk, using a huge page. The advice is best effort: without a huge page, the kernel
// uses small ones.
func (a *Arena) populateHuge(b []byte) {
	_ = a.advise(b, unix.MADV_HUGEPAGE)
	a.populate(b)
	_ = a.advise(b, unix.MADV_NOHUGEPAGE) // Otherwise the kernel would refill pages that are released later.
}

// between returns the bytes at offsets start..end.
func (a *Arena) between(start, end int) []byte { return a.Bytes(Ref(start>>3), end-start) }
