package store

import "valkey/store/mem"

const (
	// fitStep is the least number of bytes by which the room of an outer body changes. The arena's small classes are
	// finer, and would move a body with each element.
	fitStep = 32

	// fitTightMax is the longest body that gets no room to grow. Only raised limits allow longer ones.
	fitTightMax = 128 << 10
)

// fittedRoom returns the room for an outer body of n bytes. Size classes are geometric, so a body that grows through
// them is still copied only in proportion to its length.
func fittedRoom(n int) int {
	if n > fitTightMax {
		n += n / 16
	}
	return mem.Cap((n + fitStep - 1) &^ (fitStep - 1))
}

// fit prepares an outer body for a length of n bytes, by moving it to where that wastes least. A shrinking body keeps
// its room while it would need that again after growing by a 32nd, so that a swinging length does not move it.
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

// trim moves the first n bytes of an outer body to a smaller place. Deletions must work when the system refuses
// memory, so the body stays where it is then.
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

// endBatch takes back the room that a batch has left unused, and returns a short body into its entry.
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
