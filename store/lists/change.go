package lists

import (
	"encoding/binary"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/spine"
)

// The functions in this file change lists in the same steps as Valkey's commands, because those steps decide where
// nodes are split. Call Grow before adding elements, and Shrink after removing some.

// Grow prepares for n new elements of the given total size. It converts a listpack that would become too large to a
// quicklist.
func Grow(ed *store.Edit, bytes, n int) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		return
	}
	run, count := listpack(v)
	if exceeds(v, packed.ListpackExtra+len(run)+bytes, count+n) {
		becomeQuicklist(ed)
	}
}

// exceeds reports whether a listpack of size bytes and count elements exceeds the current list-max-listpack-size.
func exceeds(v store.Value, size, count int) bool {
	l := spine.List{Fill: fill(v)}
	return l.Exceeds(size, count)
}

func fill(v store.Value) int { return min(max(v.Limits.ListNode, fillMin), fillMax) }

// Shrink converts a quicklist back to a listpack if it has one node and is within half the listpack limit.
func Shrink(ed *store.Edit) {
	if v := ed.Value(); v.Encoding == store.Quicklist {
		l := spineOf(v)
		shrink(ed, &l, fill(v))
	}
}

func shrink(ed *store.Edit, l *spine.List, fill int) {
	if l.Nodes() != 1 || l.Plain(l.First()) {
		return
	}
	l.Fill = fill
	if bytes, count := l.Limits(); l.Size(l.First())+packed.ListpackExtra <= bytes/2 && l.Len() <= count/2 {
		ed.Resize(store.Listpack, longBytes)
		shorten(ed)
	}
}

// becomeQuicklist converts a list to the quicklist encoding, recording the current fill and depth settings in its body.
func becomeQuicklist(ed *store.Edit) {
	lengthen(ed)
	v := ed.Resize(store.Quicklist, longBytes)
	binary.LittleEndian.PutUint16(v.Body[fillAt:], uint16(int16(fill(v))))
	binary.LittleEndian.PutUint16(v.Body[depthAt:], uint16(min(v.Limits.ListDepth, depthMax)))
}

// lengthen moves the elements of a short list from the value's body into a new spine, the sequence of nodes that holds
// a long list. It does nothing to a long list.
func lengthen(ed *store.Edit) {
	v := ed.Value()
	if isLong(v) {
		return
	}
	root := spine.New(v.Arena, false)
	if run, count := shortOf(v); count > 0 {
		l := spine.At(v.Arena, root)
		l.Insert(l.End(), run, count, false, [2]uint64{})
	}
	v = ed.Resize(store.Listpack, longBytes)
	clear(v.Body)
	setRoot(v, root)
}

// shorten moves a one-node list from its spine (the sequence of nodes) back into the value's body once it is down to
// half of shortMax. The margin keeps it from switching back and forth.
func shorten(ed *store.Edit) {
	v := ed.Value()
	if !isLong(v) {
		return
	}
	l := spineOf(v)
	size, count := l.Size(l.First()), l.Len()
	if size > shortMax/2 {
		return
	}
	v.Finish()
	run := l.Run(l.First())
	v = ed.Resize(store.Listpack, countBytes+size)
	binary.LittleEndian.PutUint16(v.Body, uint16(count))
	copy(v.Body[countBytes:], run)
	l.Drain(1)
}

// open replaces the bytes [from, to) of a listpack-encoded list's packed elements with a gap of `by` bytes, which it
// returns for the caller to fill. It adds count to the number of elements.
func open(ed *store.Edit, from, to, by, count int) []byte {
	v := ed.Value()
	run, had := shortOf(v)
	size := len(run) + by - (to - from)
	if !isLong(v) && size > shortMax {
		lengthen(ed)
		v = ed.Value()
	}
	if isLong(v) {
		l := spineOf(v)
		if l.Nodes() == 0 {
			return l.Run(l.Make(l.End(), by, count, false, [2]uint64{}))
		}
		return l.Open(l.First(), from, to, by, count)
	}
	if size < len(run) {
		copy(run[from+by:], run[to:])
		v = ed.Resize(store.Listpack, countBytes+size)
	} else {
		old := len(run)
		v = ed.Resize(store.Listpack, countBytes+size)
		copy(v.Body[countBytes+from+by:], v.Body[countBytes+to:countBytes+old])
	}
	binary.LittleEndian.PutUint16(v.Body, uint16(had+count))
	return v.Body[countBytes+from : countBytes+from+by]
}

// listpack returns the packed elements of a listpack-encoded list, and their number.
func listpack(v store.Value) (run []byte, count int) {
	if isLong(v) {
		l := spineOf(v)
		return l.Run(l.First()), l.Len()
	}
	return shortOf(v)
}

func put(ed *store.Edit, from, to int, text []byte, count int) {
	packed.Append(open(ed, from, to, packed.SizeOf(text), count)[:0], text)
}

// PushHead adds an element at the head of the list.
func PushHead(ed *store.Edit, text []byte) {
	if v := ed.Value(); v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.PushHead(text)
		return
	}
	put(ed, 0, 0, text, 1)
}

// PushTail adds an element at the tail of the list.
func PushTail(ed *store.Edit, text []byte) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.PushTail(text)
		return
	}
	run, _ := listpack(v)
	put(ed, len(run), len(run), text, 1)
}

// PushAll pushes elements one after the other, at the tail or the head.
func PushAll(ed *store.Edit, texts [][]byte, tail bool) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.PushAll(texts, tail)
		return
	}
	at, bytes := 0, 0
	if tail {
		run, _ := listpack(v)
		at = len(run)
	}
	for _, text := range texts {
		bytes += packed.SizeOf(text)
	}
	packed.Fill(open(ed, at, at, bytes, len(texts)), texts, !tail)
}

// Insert adds an element before element i, or after it if behind is set.
func Insert(ed *store.Edit, i int, behind bool, text []byte) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		if behind {
			l.InsertAfter(i, text)
		} else {
			l.InsertBefore(i, text)
		}
		return
	}
	if behind {
		i++
	}
	run, count := listpack(v)
	at := packed.Skip(run, i, count)
	put(ed, at, at, text, 1)
}

// Set replaces element i with text.
func Set(ed *store.Edit, i int, text []byte) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.Set(i, text)
		return
	}
	run, count := listpack(v)
	at := packed.Skip(run, i, count)
	put(ed, at, at+packed.Size(run[at:]), text, 0)
}

// Delete removes the n elements starting at index i, all of which must exist.
func Delete(ed *store.Edit, i, n int) {
	if n == 0 {
		return
	}
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.Delete(i, n)
		return
	}
	run, count := listpack(v)
	from := packed.Skip(run, i, count)
	open(ed, from, packed.Skip(run, i+n, count), 0, -n)
	shorten(ed)
}

// Pop passes the first or last element to emit and removes it. Like [Shrink], it then converts a small enough quicklist
// to a listpack. The list must not be empty.
func Pop(ed *store.Edit, last bool, emit func(packed.Element)) {
	v := ed.Value()
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.Pop(last, emit)
		shrink(ed, &l, fill(v))
		return
	}
	run, _ := listpack(v)
	e, size := packed.End(run, last)
	emit(e)
	from := 0
	if last {
		from = len(run) - size
	}
	open(ed, from, from+size, 0, -1)
	shorten(ed)
}

// Remove removes up to n elements equal to text, starting with the match at index i and moving toward the tail, or
// toward the head if back is set. It returns how many it removed.
func Remove(ed *store.Edit, i int, text []byte, n int, back bool) (removed int) {
	v, want := ed.Value(), packed.Wanted(text)
	if v.Encoding == store.Quicklist {
		l := spineOf(v)
		return l.DeleteEqual(i, &want, n, back)
	}
	run, _ := listpack(v)
	first, ok := want.Nearest(run, back)
	if !ok {
		return 0
	}
	open(ed, 0, 0, 0, 0) // This no-op edit saves the listpack for running snapshots and makes it writable.
	run, _ = listpack(ed.Value())
	from, to, removed := want.Squeeze(run, first, n, back)
	open(ed, from, to, 0, -removed)
	shorten(ed)
	return removed
}
