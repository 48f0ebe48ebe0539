package mem

import (
	"math"
	"math/bits"

	"golang.org/x/sys/unix"
)

const (
	// retainPages is how many freed pages Release keeps for reuse, however long they stay idle.
	retainPages = 1 << 20 >> pageShift

	// releaseChunkPages bounds one system call, and with it the time it takes: about 0.1 ms.
	releaseChunkPages = 1 << 20 >> pageShift
	// releaseCallBytes is the minimum that each system call counts against the budget of Release.
	releaseCallBytes = 64 << 10
)

// Age ends an aging period, whose length the caller chooses. Freed pages that no allocation has needed during the whole
// period become idle, so that Release returns them to the system.
func (a *Arena) Age() { a.idlePages, a.dirtyLow = a.dirtyLow, a.dirtyPages }

// Idle returns how many bytes Release can give back.
func (a *Arena) Idle() int { return int(max(a.idlePages-retainPages, 0)) << pageShift }

// Release gives idle pages back to the system, about budget bytes at most.
func (a *Arena) Release(budget int) { a.release(budget, retainPages) }

// Freed returns the bytes of the free pages that are still resident.
func (a *Arena) Freed() int { return int(a.dirtyPages) << pageShift }

// ReleaseFreed is Release of freed pages whether they are idle or not. It returns the bytes that it has given back.
func (a *Arena) ReleaseFreed(budget int) int {
	before := a.Freed()
	a.idlePages = max(a.idlePages, min(int64(pagesOf(budget)), a.dirtyPages))
	a.release(budget, 0)
	return before - a.Freed()
}

// Purge gives all freed and prefaulted pages back to the system, however long it takes.
func (a *Arena) Purge() {
	a.ReleasePrefaulted()
	a.FreeEmpty()
	a.idlePages = a.dirtyPages
	a.release(math.MaxInt, 0)
}

// FreeUntouched is Free for a large allocation that was not written to its end. Its pages go back to the system, since
// freed pages count as resident, and are reused without asking for memory.
func (a *Arena) FreeUntouched(r Ref) {
	id := a.owner[r/pageUnits]
	a.used -= int64(a.spans[id].usable())
	a.clean(id)
}

func (a *Arena) release(budget int, retain int64) {
	for budget > 0 && a.idlePages > retain {
		id := a.longestDirty()
		a.unlinkFree(id)
		pages := uint32(min(int64(a.spans[id].pages), releaseChunkPages, a.idlePages-retain))
		a.split(id, pages, spanDirty)
		a.clean(id)
		a.idlePages -= int64(pages)
		a.dirtyLow = max(a.dirtyLow-int64(pages), 0)
		budget -= max(int(pages)<<pageShift, releaseCallBytes)
	}
}

// clean returns the memory of a span, which must be in no list, to the system, and files the span as clean.
//
// The system's pages may be larger than the arena's, and only whole ones can be returned. So bytes of the span that
// share a system page with something else are zeroed explicitly. That page is returned when its last part becomes
// clean.
func (a *Arena) clean(id uint32) {
	sp := &a.spans[id]
	start, end := sp.offsets()
	a.givePages(id, spanClean)
	cleanStart, cleanEnd := sp.offsets()
	from := max(roundDown(start, a.systemPage), roundUp(cleanStart, a.systemPage))
	to := min(roundUp(end, a.systemPage), roundDown(cleanEnd, a.systemPage))
	if from >= to || a.advise(a.between(from, to), unix.MADV_DONTNEED) != nil {
		from, to = end, end
	}
	clear(a.between(start, max(from, start)))
	clear(a.between(min(to, end), end))
}

// longestDirty returns a dirty span from the highest non-empty bin. Long runs are the cheapest to release and the last
// to be reused.
func (a *Arena) longestDirty() uint32 {
	b := &a.free[spanDirty]
	for word := len(b.filled) - 1; ; word-- {
		if m := b.filled[word]; m != 0 {
			return b.heads[word*64+63-bits.LeadingZeros64(m)]
		}
	}
}
