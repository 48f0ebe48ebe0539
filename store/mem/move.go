package mem

import "unsafe"

// Compaction empties slabs so that their pages can serve other sizes. Once the holes of a class add up to a slab, one
// slab is drained: it takes no new objects, and Move carries each of its objects to a hole elsewhere. An object thus
// moves only to free its slab, so there is at most one move for each hole.

// Move moves an allocation of n bytes out of its slab if the other slabs of its class have room for all that is in it.
// It returns where the allocation is now, and whether that is a new place. Calling it for all allocations, again while
// any moves, leaves each class with less than a slab of holes.
func (a *Arena) Move(r Ref, n int) (to Ref, moved bool) {
	to, moved = a.move(r, n)
	if moved {
		a.moves++
	} else {
		a.stays++
	}
	return to, moved
}

// PrefetchMoves asks for the records of slabs that Move of some allocations will read.
func (a *Arena) PrefetchMoves(refs []Ref) {
	for _, r := range refs {
		prefetch(unsafe.Pointer(&a.spans[a.owner[uint32(r/pageUnits)]]))
	}
}

// Moves returns how often Move has moved something, and how often not.
func (a *Arena) Moves() (moved, stayed uint64) { return a.moves, a.stays }

// Holes returns the bytes of slabs in which objects could lie and do not.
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
	if c.partial == 0 { // allocations have taken the holes
		return r, false
	}
	to = a.takeObject(c.partial, size)
	copy(a.Bytes(to, n), a.Bytes(r, n))
	a.Free(r, n)
	return to, true
}

// setDraining moves a slab with room from one list of its class to the other.
func (a *Arena) setDraining(id uint32, on bool) {
	a.unlinkSlab(id)
	a.spans[id].draining = on
	a.linkSlab(id)
}
