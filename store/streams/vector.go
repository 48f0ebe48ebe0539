package streams

import "valkey/store/mem"

// vector is a growable array of uint64 in the arena.
type vector struct {
	ref  mem.Ref
	n    uint32
	room uint32
}

const vectorRoom = 4 // initial capacity

func (v *vector) at(a *mem.Arena, i int) *uint64 { return mem.At[uint64](a, v.ref+mem.Ref(i)) }

// grow appends one element, which the caller must set.
func (v *vector) grow(a *mem.Arena) {
	if v.n == v.room {
		old := *v
		*v = old.copied(a, max(2*old.room, vectorRoom))
		old.free(a)
	}
	v.n++
}

// copied returns an independent copy of the vector with capacity room.
func (v *vector) copied(a *mem.Arena, room uint32) vector {
	if room == 0 {
		return vector{}
	}
	to := vector{a.Alloc(int(room) * 8), v.n, room}
	if v.n > 0 {
		copy(a.Bytes(to.ref, int(v.n)*8), a.Bytes(v.ref, int(v.n)*8))
	}
	return to
}

func (v *vector) free(a *mem.Arena) {
	if v.room > 0 {
		a.Free(v.ref, int(v.room)*8)
	}
	*v = vector{}
}

func (v *vector) bytes() int {
	if v.room == 0 {
		return 0
	}
	return mem.Cap(int(v.room) * 8)
}
