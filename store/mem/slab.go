package mem

import "valkey/internal/invariant"

// A slab is a span cut into objects of one class. Objects that were used before and freed are chained through their
// first four bytes (the offset in units of the next one, plus one); those never used are above span.fresh, so that a
// new slab's pages are touched one by one. Slabs with room are in a list of their class; full ones are in none.

// slabClass is the slabs of one size.
type slabClass struct {
	partial  uint32 // list of slabs that take new objects
	draining uint32 // list of slabs that Move is emptying
	holes    int64  // objects that its slabs have room for
	drained  int64  // objects that the slabs in draining can hold
	perSlab  int64  // objects that a slab of the usual length can hold
	size     int    // bytes of an object
}

func (a *Arena) allocSlab(class, size int) Ref {
	c := &a.classes[class]
	if c.partial == 0 {
		a.addSlab(class, size)
	}
	return a.takeObject(c.partial, size)
}

// takeObject returns an object of a slab with room.
func (a *Arena) takeObject(id uint32, size int) Ref {
	sp := &a.spans[id]
	var at uint32
	if sp.free != 0 {
		at = sp.free - 1
		sp.free = *At[uint32](a, sp.ref(at))
		if sp.free != 0 {
			a.Prefetch(sp.ref(sp.free - 1)) // the next allocation reads it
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
	// The last slab with room stays, lest a class around the edge takes and gives pages with every call.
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

// reusablePages returns the length of a new slab: the usual one, or a shorter one if only that fits into dirty pages.
// When the sizes of values drift, slabs of the old size are freed one by one. Giving those back and taking fresh pages
// would cost a system call for each, and a fault for each page.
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

// listOf returns the head of the list that a slab with room belongs in, and counts the slab in or out of it.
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

// FreeEmpty gives up the one slab that each class may keep though it is empty.
func (a *Arena) FreeEmpty() {
	for class := range a.classes {
		if id := a.classes[class].partial; id != 0 && a.spans[id].used == 0 {
			a.dropSlab(id)
		}
	}
}
