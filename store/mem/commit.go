package mem

import (
	"fmt"
	"math"
	"unsafe"
)

const (
	// Unlimited is the allowance of a process that the system sets no limit.
	Unlimited = math.MaxInt

	// aheadPages is how much is kept committed above the top, for Prefault, while the allowance has room for it.
	// A small arena keeps at most aheadTimes its size: a process may have thousands.
	aheadPages = 16 << 20 >> pageShift
	aheadTimes = 4
	// stepPages is the least that is committed at a time.
	stepPages = 1 << 20 >> pageShift

	spanBytes  = int(unsafe.Sizeof(span{}))
	ownerBytes = 4
)

// commit makes the pages below end accessible, with their part of the tables.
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

// tryCommit is commit within the allowance. It reports whether the pages are accessible.
func (a *Arena) tryCommit(end uint64) bool {
	missing := int64(end) - int64(a.committed.Load())
	if missing <= 0 {
		return true
	}
	return missing*int64(pageBytes+spanBytes+ownerBytes) <= int64(a.allowance()) && a.commit(end) == nil
}

// extend takes pages from the top. It goes beyond the allowance if it has to, and panics if the system refuses: a
// write cannot stop halfway. Callers avoid that with Ensure.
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

// Ensure reports whether n bytes can be allocated, in one piece or in many, and leave about spare bytes. It commits
// them if necessary, so that the answer stays true whatever else takes memory meanwhile.
func (a *Arena) Ensure(n, spare int) bool {
	if a.hasRun(n + spare) {
		return true
	}
	// Holes in slabs and short free spans may serve too. They may be of the wrong size, so half of the spare bytes
	// have to remain in one piece.
	if unused := int(a.committed.Load())<<pageShift - a.Used(); unused < n+spare || !a.hasRun(spare/2) {
		return false
	}
	return n <= spare/4 || a.hasFree(pagesOf(n))
}

// hasRun reports whether there are n bytes in one piece.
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

// HasResident reports whether freed pages that the system does not have back can hold n bytes.
func (a *Arena) HasResident(n int) bool {
	pages := pagesOf(n)
	return n > mediumMax && pages < uint64(a.pages) && a.findFree(spanDirty, uint32(pages)) != 0
}
