package resp

// A long reply leaves Buf in parts as it is written. So it is never copied to grow, takes no more memory than its
// length, and each part is freed as soon as it is sent. Only bytes behind every Mark leave, so offsets stay valid.
// The first and the last byte of a reply stay too, so that each part lies between the offsets of its own reply.

// partMin is the shortest part.
const partMin = longReply / 2

// Space is where a Writer gets the memory for long replies.
type Space interface {
	// Terms says what may happen to the reply under way.
	Terms() Terms
	// Part returns n bytes, and what frees them unless they are on the heap; nil if the process has no memory.
	Part(n int) (part []byte, free func())
	// HasRoom reports whether the process may allocate n bytes on the heap.
	HasRoom(n int) bool
}

// Terms are a Space's conditions for one reply. The zero value keeps it in Buf, whatever that takes.
type Terms struct {
	Start     int  // of the reply in Buf
	InParts   bool // the reply goes to a connection, and nothing reads it before
	Refusable bool // if memory runs out, Refused is set and the rest of the reply is dropped
}

// HasRoom reports whether the process may allocate n bytes for building a reply.
func (w *Writer) HasRoom(n int) bool { return w.Space == nil || w.Space.HasRoom(n) }

// Share appends a part that lies elsewhere.
func (w *Writer) Share(s Shared) {
	s.allBefore, s.ownBefore = 0, 0
	if last := len(w.Shared) - 1; last >= 0 {
		s.allBefore, s.ownBefore = w.Shared[last].through()
	}
	w.Shared = append(w.Shared, s)
}

// through returns the running totals that include the part.
func (s *Shared) through() (all, own int) {
	if s.Own {
		return s.allBefore + len(s.Bytes), s.ownBefore + len(s.Bytes)
	}
	return s.allBefore + len(s.Bytes), s.ownBefore
}

// Outside returns the length of all parts, and of those that are the writer's own.
func (w *Writer) Outside() (all, own int) {
	if len(w.Shared) == 0 {
		return 0, 0
	}
	all, own = w.Shared[len(w.Shared)-1].through()
	return all - w.Shared[0].allBefore, own - w.Shared[0].ownBefore
}

// OwnLen is the length of what was written, without the parts that others hold too.
func (w *Writer) OwnLen() int {
	_, own := w.Outside()
	return len(w.Buf) + own
}

// Cut takes back all that was written from Buf[at] on. Its parts stay, empty, as their Done may take locks.
func (w *Writer) Cut(at int) {
	n := len(w.Shared)
	for n > 0 && w.Shared[n-1].At > at {
		n--
	}
	cut := w.Shared[n:]
	w.Buf = w.Buf[:at]
	w.Shared = w.Shared[:n]
	w.Refused = false
	for _, s := range cut {
		if s.Done != nil {
			w.Share(Shared{At: at, Done: s.Done})
		}
	}
}

// Spill moves the end of a reply that is made of many short ones into a part, once that is long. It reports false if
// there is no memory for it.
func (w *Writer) Spill() bool {
	if len(w.Buf) < longReply || w.Space == nil {
		return true
	}
	terms := w.Space.Terms()
	from := w.movable(terms.Start)
	if !terms.InParts || len(w.Buf)-from < partMin {
		return true
	}
	end := len(w.Buf) - 1
	last := w.Buf[end]
	w.Buf = w.Buf[:end]
	ok := spill(w, from, "")
	w.Buf = append(w.Buf, last)
	return ok
}

// Stow moves all of Buf into parts, so that output which waits takes no more memory than its length. No offset into Buf
// stays valid. It reports false, and changes nothing, if Space has no memory. Buf must not be empty.
func (w *Writer) Stow() bool {
	stowed, free := w.Space.Part(len(w.Buf))
	if stowed == nil {
		return false
	}
	copy(stowed, w.Buf)
	others, from := w.Shared, 0
	w.Buf, w.Shared = w.Buf[:0], make([]Shared, 0, 2*len(others)+1)
	shareUpTo := func(end int) {
		if end == from {
			return
		}
		piece := Shared{Bytes: stowed[from:end], Own: true}
		if end == len(stowed) {
			piece.Done = free
		}
		w.Share(piece)
		from = end
	}
	for _, s := range others {
		shareUpTo(s.At)
		s.At = 0
		w.Share(s)
	}
	shareUpTo(len(stowed))
	return true
}

// Long is Raw for a reply that may be long.
func (w *Writer) Long(b []byte) {
	if end := len(b) - 1; end >= partMin {
		appendLong(w, b[:end])
		b = b[end:]
	}
	w.Raw(b)
}

// movable returns from where on bytes may leave Buf. One byte stays behind each offset that others hold, which tells
// the parts behind it from those in front.
func (w *Writer) movable(start int) int {
	from := max(start, w.marked) + 1
	if last := len(w.Shared) - 1; last >= 0 {
		from = max(from, w.Shared[last].At)
	}
	return from
}

// appendLong appends text to a buffer that is long, or becomes so.
func appendLong[S []byte | string](w *Writer, text S) {
	var terms Terms
	if w.Space != nil {
		terms = w.Space.Terms()
	}
	from := w.movable(terms.Start)
	if from == len(w.Buf)+1 && len(text) > 0 {
		w.Buf, text = append(w.Buf, text[0]), text[1:]
	}
	inPart := terms.InParts && from <= len(w.Buf) && len(w.Buf)-from+len(text) >= partMin
	switch {
	case w.Refused:
	case inPart && spill(w, from, text):
		return
	case !inPart && w.reserve(len(text)), !terms.Refusable:
		w.Buf = append(w.Buf, text...)
		return
	}
	w.Buf, w.Refused = w.Buf[:min(from, len(w.Buf))], true
}

// spill makes a part of Buf[from:] and text.
func spill[S []byte | string](w *Writer, from int, text S) bool {
	part, free := w.Space.Part(len(w.Buf) - from + len(text))
	if part == nil {
		return false
	}
	copy(part[copy(part, w.Buf[from:]):], text)
	w.Buf = w.Buf[:from]
	w.Share(Shared{At: from, Bytes: part, Own: true, Done: free})
	return true
}
