package mem

import (
	"fmt"
	"math"
	"unsafe"
)

const (
	// Unlimited is the Options.Allowance of a process without a memory limit.
	Unlimited = math.MaxInt

	// aheadPages is how many pages are kept committed beyond those in use, for Prefault, if Options.Allowance permits. A
	// small arena keeps at most aheadTimes its own size, because a process may have thousands of arenas.
	aheadPages = 16 << 20 >> pageShift
	aheadTimes = 4
	// stepPages is the granularity, in pages, in which memory is committed.
	stepPages = 1 << 20 >> pageShift

	spanBytes  = int(unsafe.Sizeof(span{}))
	ownerBytes = 4
)

// commit makes the pages below end accessible, along with their part of the spans and owner arrays.
func (a *Arena) commit(end uint64) error {
	if end > uint64(a.pages) {
		return fmt.Errorf("all %d bytes of address space are in use", a.Reserved())
	}
	pages := min(roundUp(int(end), stepPages), int(a.pages))
	for i, bytesPerPage := range [...]int{pageBytes, spanBytes, ownerBytes} {
		if err := a.regions[i].commit(roundUp(pages*bytesPerPage, a.systemPage)); err != nil {
			return err
		}
	}
	a.committed.Store(max(uint32(pages), a.committed.Load()))
	return nil
}

// tryCommit calls commit if Options.Allowance permits. It reports whether the pages below end are accessible.
func (a *Arena) tryCommit(end uint64) bool {
	missing := int64(end) - int64(a.committed.Load())
	if missing <= 0 {
		return true
	}
	return missing*int64(pageBytes+spanBytes+ownerBytes) <= int64(a.allowance()) && a.commit(end) == nil
}

// extend takes never-used pages from the top of the arena, and returns the id of their span. A write cannot stop
// halfway, so extend exceeds Options.Allowance if it must, and panics if the system refuses the memory. Callers avoid
// that with Ensure.
func (a *Arena) extend(pages uint64) uint32 {
	top := a.top.Load()
	end := uint64(top) + pages
	ahead := min(aheadPages, aheadTimes*end)
	if end+ahead > uint64(a.committed.Load()) && !a.tryCommit(end+2*ahead) {
		if err := a.commit(end); err != nil {
			panic(fmt.Sprintf("mem: out of memory: %d bytes wanted, %d in use: %v", pages<<pageShift, a.used, err))
		}
	}
	id := a.newSpan(top, uint32(pages))
	a.top.Store(uint32(end))
	return id
}

// Limited reports whether the arena can run out of memory in the near future, so that writes should call Ensure.
func (a *Arena) Limited() bool { return a.top.Load() > a.pages/2 || a.allowance() != Unlimited }

// Room returns about how many more bytes can be allocated. Unlike Ensure, it commits nothing.
func (a *Arena) Room() int {
	committed := int(a.committed.Load()) << pageShift
	return committed - a.Used() + min(a.allowance(), int(a.pages)<<pageShift-committed)
}

// Ensure reports whether n bytes can be allocated, in one piece or in many, with about spare bytes left over. It
// commits the pages if necessary, so that the answer stays true even if something else takes system memory meanwhile.
func (a *Arena) Ensure(n, spare int) bool {
	if a.hasRun(n + spare) {
		return true
	}
	// Free slots in slabs and short runs of free pages count too. They may be of the wrong size, so half of the spare
	// bytes must still be available in one piece.
	if unused := int(a.committed.Load())<<pageShift - a.Used(); unused < n+spare || !a.hasRun(spare/2) {
		return false
	}
	return n <= spare/4 || a.hasFree(pagesOf(n))
}

// hasRun reports whether n contiguous bytes are available, committing more pages if Options.Allowance permits.
func (a *Arena) hasRun(n int) bool {
	pages := pagesOf(n)
	end := uint64(a.top.Load()) + pages
	return end <= uint64(a.committed.Load()) || a.hasFree(pages) || a.tryCommit(end)
}

func (a *Arena) hasFree(pages uint64) bool {
	return pages < uint64(a.pages) &&
		(a.findFree(spanDirty, uint32(pages)) != 0 || a.findFree(spanClean, uint32(pages)) != 0)
}

func pagesOf(n int) uint64 { return (uint64(n) + pageBytes - 1) >> pageShift }

// HasResident reports whether n bytes are a large allocation that fits in freed pages that are still resident.
func (a *Arena) HasResident(n int) bool {
	pages := pagesOf(n)
	return n > mediumMax && pages < uint64(a.pages) && a.findFree(spanDirty, uint32(pages)) != 0
}
