package mem

import "unsafe"

// Compaction empties slabs so that their pages can serve other sizes. Once the holes (free object slots) of a class add
// up to a slab, one slab is drained: it takes no new objects, and Move relocates each of its objects to a hole in
// another slab. An object thus moves only to free its slab, so there is at most one move for each hole.

// Move relocates the allocation of n bytes at r if the other slabs of its class have space for all objects of its slab.
// It returns the allocation's current Ref, and whether that has changed. Calling Move for all allocations, repeatedly
// until none moves, leaves each class with less than a slab of holes.
func (a *Arena) Move(r Ref, n int) (to Ref, moved bool) {
	to, moved = a.move(r, n)
	if moved {
		a.moves++
	} else {
		a.stays++
	}
	return to, moved
}

// PrefetchMoves prefetches the span records that Move will read for refs.
func (a *Arena) PrefetchMoves(refs []Ref) {
	for _, r := range refs {
		prefetch(unsafe.Pointer(&a.spans[a.owner[uint32(r/pageUnits)]]))
	}
}

// Moves returns how many calls of Move have moved their allocation, and how many have not.
func (a *Arena) Moves() (moved, stayed uint64) { return a.moves, a.stays }

// Holes returns the bytes of all free object slots in slabs.
func (a *Arena) Holes() int { return a.Active() - a.Used() - a.tails }

// SlabBytesMade returns the bytes of all slabs that were ever made.
func (a *Arena) SlabBytesMade() int { return a.slabBytesMade }

func (a *Arena) move(r Ref, n int) (to Ref, moved bool) {
	if n > mediumMax {
		return r, false
	}
	class, size := classOf(n)
	c := &a.classes[class]
	if c.draining == 0 && c.holes < c.perSlab {
		return r, false
	}
	id := a.owner[uint32(r/pageUnits)]
	if sp := &a.spans[id]; !sp.draining {
		if sp.full(size) || c.holes < c.drained+sp.objects(size) {
			return r, false
		}
		a.setDraining(id, true)
	}
	if c.partial == 0 { // New allocations have filled the holes in the other slabs.
		return r, false
	}
	to = a.takeObject(c.partial, size)
	copy(a.Bytes(to, n), a.Bytes(r, n))
	a.Free(r, n)
	return to, true
}

// setDraining moves a slab that is not full between its class's partial and draining lists.
func (a *Arena) setDraining(id uint32, on bool) {
	a.unlinkSlab(id)
	a.spans[id].draining = on
	a.linkSlab(id)
}
