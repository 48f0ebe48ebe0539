package mem

import "valkey/internal/invariant"

// A slab is a span divided into objects of one size class. Freed objects form a list that starts at span.free and is
// linked through their first four bytes; a link is the offset in units of 8 bytes plus one, so that 0 ends the list.
// Never-used objects start at span.fresh, so that a new slab's pages are touched one by one. Slabs with free objects
// are in one of their class's lists; full slabs are in none.

// slabClass tracks the slabs of one size class.
type slabClass struct {
	// partial is the head of the list of slabs that take new objects.
	partial uint32
	// draining is the head of the list of slabs that Move is emptying.
	draining uint32
	// holes counts the free object slots in all slabs of the class.
	holes int64
	// drained is the total capacity, in objects, of the slabs in draining.
	drained int64
	// perSlab is the capacity, in objects, of a slab of the usual length.
	perSlab int64
	// size is the object size in bytes.
	size int
}

func (a *Arena) allocSlab(class, size int) Ref {
	c := &a.classes[class]
	if c.partial == 0 {
		a.addSlab(class, size)
	}
	return a.takeObject(c.partial, size)
}

// takeObject allocates an object from slab id, which must not be full.
func (a *Arena) takeObject(id uint32, size int) Ref {
	sp := &a.spans[id]
	var at uint32
	if sp.free != 0 {
		at = sp.free - 1
		sp.free = *At[uint32](a, sp.ref(at))
		if sp.free != 0 {
			a.Prefetch(sp.ref(sp.free - 1)) // The next allocation will read that object's free-list pointer.
		}
	} else {
		at = sp.fresh
		sp.fresh += uint32(size >> 3)
	}
	sp.used++
	a.classes[sp.class].holes--
	a.used += int64(size)
	if sp.full(size) {
		a.unlinkSlab(id)
	}
	return sp.ref(at)
}

func (a *Arena) freeSlab(id uint32, r Ref, size int) {
	sp := &a.spans[id]
	invariant.Check(sp.used > 0, "mem: free into an empty slab")
	wasFull := sp.full(size)
	at := uint32(r - sp.ref(0))
	*At[uint32](a, r) = sp.free
	sp.free = at + 1
	sp.used--
	a.classes[sp.class].holes++
	a.used -= int64(size)
	if wasFull {
		a.linkSlab(id)
	}
	// An empty slab is kept if it is the only one with free objects. Otherwise alternating Alloc and Free calls could take
	// and release pages every time.
	if sp.used == 0 && (sp.next != 0 || sp.prev != 0 || sp.draining) {
		a.dropSlab(id)
	}
}

// dropSlab frees an empty slab.
func (a *Arena) dropSlab(id uint32) {
	sp := &a.spans[id]
	c := &a.classes[sp.class]
	c.holes -= sp.objects(c.size)
	a.tails -= sp.tail(c.size)
	a.unlinkSlab(id)
	a.givePages(id, spanDirty)
}

// addSlab gives a class a slab that takes new objects: one that was being drained, or else a new one.
func (a *Arena) addSlab(class, size int) {
	c := &a.classes[class]
	if c.draining != 0 {
		a.setDraining(c.draining, false)
		return
	}
	usual := slabPages(size)
	id := a.takePages(uint64(a.reusablePages(size, usual)))
	sp := &a.spans[id]
	sp.state = spanSlab
	sp.class = uint8(class)
	sp.draining = false
	sp.free = 0
	sp.fresh = 0
	sp.used = 0
	for page := sp.start; page < sp.start+sp.pages; page++ {
		a.owner[page] = id
	}
	c.size = size
	c.perSlab = int64(usual) << pageShift / int64(size)
	a.linkSlab(id)
	c.holes += sp.objects(size)
	a.tails += sp.tail(size)
	a.slabBytesMade += int(sp.pages) << pageShift
}

// reusablePages returns the length of a new slab in pages: the usual length, or a shorter one if only that fits into a
// free span that is still resident. When value sizes drift, slabs of the old size are freed one by one. Releasing those
// and taking fresh pages would cost a system call per slab, and a fault per page.
func (a *Arena) reusablePages(size int, usual uint32) uint32 {
	for pages := usual; pages > 0 && a.dirtyPages > retainPages; pages-- {
		n := int(pages) << pageShift
		if n%size <= n/shortSlabWaste && a.findFree(spanDirty, pages) != 0 {
			return pages
		}
	}
	return usual
}

// objects returns how many objects of its size a slab can hold.
func (sp *span) objects(size int) int64 { return int64(sp.pages << pageShift / uint32(size)) }

// tail returns the bytes at the end of a slab that are too few for an object.
func (sp *span) tail(size int) int { return int(sp.pages << pageShift % uint32(size)) }

// full reports whether a slab has room for no further object of its size.
func (sp *span) full(size int) bool {
	return sp.free == 0 && sp.fresh+uint32(size>>3) > sp.pages*pageUnits
}

func (sp *span) ref(at uint32) Ref { return Ref(sp.start)*pageUnits + Ref(at) }

// listOf returns the head of the list in which sp, a slab that is not full, belongs. change is 1 when linking and -1
// when unlinking, and updates slabClass.drained.
func (a *Arena) listOf(sp *span, change int64) *uint32 {
	c := &a.classes[sp.class]
	if sp.draining {
		c.drained += change * sp.objects(c.size)
		return &c.draining
	}
	return &c.partial
}

func (a *Arena) linkSlab(id uint32) {
	sp := &a.spans[id]
	list := a.listOf(sp, 1)
	head := *list
	sp.prev, sp.next = 0, head
	if head != 0 {
		a.spans[head].prev = id
	}
	*list = id
}

func (a *Arena) unlinkSlab(id uint32) {
	sp := &a.spans[id]
	list := a.listOf(sp, -1)
	if sp.prev != 0 {
		a.spans[sp.prev].next = sp.next
	} else {
		*list = sp.next
	}
	if sp.next != 0 {
		a.spans[sp.next].prev = sp.prev
	}
	sp.prev, sp.next = 0, 0
}

// FreeEmpty frees the empty slab that each size class may have kept.
func (a *Arena) FreeEmpty() {
	for class := range a.classes {
		if id := a.classes[class].partial; id != 0 && a.spans[id].used == 0 {
			a.dropSlab(id)
		}
	}
}
