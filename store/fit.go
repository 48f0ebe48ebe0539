package store

import "valkey/store/mem"

const (
	// fitStep is the smallest step, in bytes, by which the capacity of a separately allocated value body changes. The
	// arena's small size classes are finer, and would make a body move with each added element.
	fitStep = 32

	// fitTightMax is the longest body that gets no spare capacity. Longer ones occur only if the encoding limits are
	// raised.
	fitTightMax = 128 << 10
)

// fittedRoom returns the capacity to allocate for a separately allocated value body of n bytes. Size classes are
// geometric, so the total copying for a body that grows through them is still proportional to its length.
func fittedRoom(n int) int {
	if n > fitTightMax {
		n += n / 16
	}
	return mem.Cap((n + fitStep - 1) &^ (fitStep - 1))
}

// fit prepares a separately allocated value body for a length of n bytes, by moving it to the allocation that wastes
// least. A shrinking body keeps its capacity if it would need it again after growing by 1/32, so that a fluctuating
// length does not move it.
func (ed *Edit) fit(n int) {
	h := ed.e.header()
	if !h.has(flagOuter) {
		return
	}
	switch o := ed.e.outer(h); {
	case n == o.len:
	case n <= editEmbedMax:
		ed.e, _ = ed.db.embed(ed.e, h, h.encoding(), n)
	case n > o.cap:
		putOuter(ed.e.body(h), ed.db.s.replace(o, fittedRoom(n)))
	case n < o.len && o.cap > fittedRoom(n+n/32):
		ed.trim(h, n)
	}
}

// trim moves the first n bytes of a separately allocated value body to a smaller allocation. If the system refuses the
// memory, the body stays where it is, because deletions must still work then.
func (ed *Edit) trim(h header, n int) {
	s := ed.db.s
	o := ed.e.outer(h)
	room := fittedRoom(n)
	if room >= o.cap || !s.arena.Ensure(room, SpareForChanges) {
		return
	}
	o.len = n
	putOuter(ed.e.body(h), s.replace(o, room))
}

// endBatch releases the capacity that a run of changes (see Edit.Batch) has left unused, and moves a short value body
// back into its entry.
func (ed *Edit) endBatch() {
	ed.batch = false
	h := ed.e.header()
	if !h.has(flagOuter) {
		return
	}
	if n := ed.e.outer(h).len; n <= editEmbedMax {
		ed.e, _ = ed.db.embed(ed.e, h, h.encoding(), n)
	} else {
		ed.trim(h, n)
	}
}
