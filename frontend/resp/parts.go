package resp

// A long reply is moved out of Buf into parts (Writer.Shared) as it is written. So it is never copied to grow, takes no
// more memory than its length, and each part is freed as soon as it is sent. Only bytes after every open Mark are
// moved, so that marks stay valid. The first and the last byte of a reply also stay in Buf, so that each part lies
// strictly between the offsets of its own reply.

// partMin is the minimum length of a piece of a long reply that is stored outside Buf.
const partMin = longReply / 2

// Space is where a Writer gets the memory for long replies.
type Space interface {
	// Terms returns the conditions for the current reply.
	Terms() Terms
	// Part allocates n bytes, or returns nil if the process has no memory. free releases them, and is nil for heap memory.
	Part(n int) (part []byte, free func())
	// HasRoom reports whether the process may allocate n bytes on the heap.
	HasRoom(n int) bool
}

// Terms are a Space's conditions for one reply. The zero value keeps the reply in Buf, however large it gets.
type Terms struct {
	Start int // offset of the reply in Buf
	// InParts lets pieces of the reply be stored outside Buf, since it goes straight to a connection and no code in the
	// server reads it.
	InParts bool
	// Refusable says that, if memory runs out, Writer.Refused is set and the rest of the reply is dropped.
	Refusable bool
}

// HasRoom reports whether the process may allocate n bytes for building a reply.
func (w *Writer) HasRoom(n int) bool { return w.Space == nil || w.Space.HasRoom(n) }

// Share appends s, a part of the output that lies outside Buf.
func (w *Writer) Share(s Shared) {
	s.allBefore, s.ownBefore = 0, 0
	if last := len(w.Shared) - 1; last >= 0 {
		s.allBefore, s.ownBefore = w.Shared[last].through()
	}
	w.Shared = append(w.Shared, s)
}

// through returns the total length of the entries of Writer.Shared up to and including s, and of those among them that
// are marked Own.
func (s *Shared) through() (all, own int) {
	if s.Own {
		return s.allBefore + len(s.Bytes), s.ownBefore + len(s.Bytes)
	}
	return s.allBefore + len(s.Bytes), s.ownBefore
}

// Outside returns the total length of the output that lies outside Buf (in w.Shared), and how much of that is marked
// Own.
func (w *Writer) Outside() (all, own int) {
	if len(w.Shared) == 0 {
		return 0, 0
	}
	all, own = w.Shared[len(w.Shared)-1].through()
	return all - w.Shared[0].allBefore, own - w.Shared[0].ownBefore
}

// OwnLen is the length of the output, without the parts that are shared with others.
func (w *Writer) OwnLen() int {
	_, own := w.Outside()
	return len(w.Buf) + own
}

// Cut discards all that was written from Buf[at] on. A discarded entry of w.Shared that has a Done callback stays as an
// empty entry, since Done may take locks and cannot be called here.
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

// Spill moves the tail of the current reply out of Buf into a separate allocation, once many short elements have made
// the reply long. It returns false if there is no memory for that.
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

// Stow moves all of Buf into parts, so that waiting output takes no more memory than its length. It invalidates all
// offsets into Buf. It returns false, and changes nothing, if Space has no memory. Buf must not be empty.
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

// Long is like Raw, for bytes that may be so long that they are better stored outside Buf.
func (w *Writer) Long(b []byte) {
	if end := len(b) - 1; end >= partMin {
		appendLong(w, b[:end])
		b = b[end:]
	}
	w.Raw(b)
}

// movable returns the first offset from which bytes may be moved out of Buf into a separately stored part. One byte
// stays after start, and after the last Mark (where a header is yet to be inserted), so that the parts after such an
// offset can be told from those before it.
func (w *Writer) movable(start int) int {
	from := max(start, w.marked) + 1
	if last := len(w.Shared) - 1; last >= 0 {
		from = max(from, w.Shared[last].At)
	}
	return from
}

// appendLong appends text to a reply that is or becomes long. It moves the text into a part if Space allows that, and
// otherwise grows Buf. If memory runs out, it may set Refused.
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

// spill moves Buf[from:], followed by text, into a separately allocated part of the reply. It returns false if there is
// no memory.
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
