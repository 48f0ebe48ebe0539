package mem

import "math/bits"

// spanState is what the pages of a span are used for.
type spanState uint8

const (
	spanDirty spanState = iota // free, and still resident
	spanClean                  // free, and returned to the system: reads as zero, and reuse costs a page fault
	spanSlab
	spanLarge
	spanNone // a record without pages
)

// span is the record of a run of pages. Free neighbours of the same state are always merged.
type span struct {
	start, pages uint32
	// prev and next link the span into a list of its size class, or into a bin of free spans.
	prev, next uint32
	// free is the head of a slab's free list, and fresh the offset of its first never-used object; see slab.go.
	free, fresh uint32
	// used counts a slab's allocated objects.
	used  uint32
	class uint8
	// draining says that Move is emptying the slab; see move.go.
	draining bool
	state    spanState
	// lead is the number of pages in front of a large span's allocation; see AllocLed.
	lead uint8
}

// usable returns the bytes of a large span's allocation.
func (sp *span) usable() int { return int(sp.pages-uint32(sp.lead)) << pageShift }

// offsets returns where the span begins and ends in the arena, in bytes.
func (sp *span) offsets() (start, end int) {
	return int(sp.start) << pageShift, int(sp.start+sp.pages) << pageShift
}

const (
	exactBins = 64 // spans of fewer pages than this have a bin for each length
	binCount  = 256
	// binTries is how many spans findFree tries in a bin of mixed lengths before it moves on to a larger bin.
	binTries = 8
)

// bins holds lists of free spans by length: one bin per length below exactBins, then eight bins per doubling.
type bins struct {
	heads  [binCount]uint32
	filled [binCount / 64]uint64
}

// binOf returns the bin for a length and whether every span in that bin has at least that length.
func binOf(pages uint32) (bin int, exact bool) {
	if pages < exactBins {
		return int(pages), true
	}
	width := bits.Len32(pages) // 7 for 64..127
	shift := width - 4
	step := int(pages>>shift) & 7
	return exactBins + (width-7)*8 + step, pages&(1<<shift-1) == 0
}

// firstFrom returns the first bin at or after bin that holds a span.
func (b *bins) firstFrom(bin int) (int, bool) {
	if bin >= binCount {
		return 0, false
	}
	word := bin / 64
	m := b.filled[word] &^ (1<<(bin%64) - 1)
	for m == 0 {
		word++
		if word == len(b.filled) {
			return 0, false
		}
		m = b.filled[word]
	}
	return word*64 + bits.TrailingZeros64(m), true
}

// takePages returns the id of a span of n pages, with unspecified state and content. It prefers dirty pages, then clean
// ones, then never-used ones.
func (a *Arena) takePages(n uint64) uint32 {
	pages := uint32(min(n, uint64(a.pages)))
	id := a.findFree(spanDirty, pages)
	if id != 0 {
		a.unlinkFree(id)
		a.split(id, pages, spanDirty)
		a.dirtyLow, a.idlePages = min(a.dirtyLow, a.dirtyPages), min(a.idlePages, a.dirtyPages)
		return id
	}
	// No dirty (freed but resident) span is long enough. Mark as many dirty pages for return to the system as are taken
	// elsewhere, so that resident memory does not grow.
	a.idlePages = min(a.idlePages+int64(pages), a.dirtyPages)
	if id = a.findFree(spanClean, pages); id == 0 {
		return a.extend(n)
	}
	a.unlinkFree(id)
	a.split(id, pages, spanClean)
	return id
}

func (a *Arena) findFree(state spanState, pages uint32) uint32 {
	b := &a.free[state]
	bin, exact := binOf(pages)
	if !exact {
		id := b.heads[bin]
		for range binTries {
			if id == 0 {
				break
			}
			if a.spans[id].pages >= pages {
				return id
			}
			id = a.spans[id].next
		}
		bin++
	}
	if bin, ok := b.firstFrom(bin); ok {
		return b.heads[bin]
	}
	return 0
}

// split shortens a span, which must be in no list, to the given number of pages. The remainder becomes a free span in
// the given state.
func (a *Arena) split(id, pages uint32, state spanState) {
	sp := &a.spans[id]
	if rest := sp.pages - pages; rest > 0 {
		sp.pages = pages
		a.setEnds(id)
		a.linkFree(a.newSpan(sp.start+pages, rest), state)
	}
}

// givePages frees a span, which must be in no list, and merges it with free neighbours in the same state.
func (a *Arena) givePages(id uint32, state spanState) {
	sp := &a.spans[id]
	if left := a.owner[sp.start-1]; left != 0 && a.spans[left].state == state {
		a.unlinkFree(left)
		sp.start -= a.spans[left].pages
		sp.pages += a.spans[left].pages
		a.dropSpan(left)
	}
	if end := sp.start + sp.pages; end < a.top.Load() {
		if right := a.owner[end]; a.spans[right].state == state {
			a.unlinkFree(right)
			sp.pages += a.spans[right].pages
			a.dropSpan(right)
		}
	}
	a.setEnds(id)
	a.linkFree(id, state)
}

func (a *Arena) setEnds(id uint32) {
	sp := &a.spans[id]
	a.owner[sp.start], a.owner[sp.start+sp.pages-1] = id, id
}

func (a *Arena) linkFree(id uint32, state spanState) {
	sp := &a.spans[id]
	sp.state = state
	b := &a.free[state]
	bin, _ := binOf(sp.pages)
	head := b.heads[bin]
	sp.prev, sp.next = 0, head
	if head != 0 {
		a.spans[head].prev = id
	}
	b.heads[bin] = id
	b.filled[bin/64] |= 1 << (bin % 64)
	*a.freePages(state) += int64(sp.pages)
}

func (a *Arena) unlinkFree(id uint32) {
	sp := &a.spans[id]
	b := &a.free[sp.state]
	bin, _ := binOf(sp.pages)
	if sp.prev != 0 {
		a.spans[sp.prev].next = sp.next
	} else {
		b.heads[bin] = sp.next
		if sp.next == 0 {
			b.filled[bin/64] &^= 1 << (bin % 64)
		}
	}
	if sp.next != 0 {
		a.spans[sp.next].prev = sp.prev
	}
	*a.freePages(sp.state) -= int64(sp.pages)
	sp.prev, sp.next = 0, 0
}

func (a *Arena) freePages(state spanState) *int64 {
	if state == spanClean {
		return &a.cleanPages
	}
	return &a.dirtyPages
}

func (a *Arena) newSpan(start, pages uint32) uint32 {
	id := a.spanFree
	if id != 0 {
		a.spanFree = a.spans[id].next
	} else {
		id = a.spanNext
		a.spanNext++
	}
	a.spans[id] = span{start: start, pages: pages, state: spanNone}
	a.setEnds(id)
	return id
}

func (a *Arena) dropSpan(id uint32) {
	a.spans[id] = span{state: spanNone, next: a.spanFree}
	a.spanFree = id
}
