package lists

import (
	"encoding/binary"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/spine"
)

// What follows is to change lists as Valkey's commands do, whose steps decide where nodes are cut: Grow before elements
// are added, Shrink after some were taken away.

// Grow says that n elements, of so many bytes together, are about to be added. A listpack that would be too large for
// them becomes a quicklist.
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

// exceeds reports whether a listpack is beyond the limit that is set now.
func exceeds(v store.Value, size, count int) bool {
	l := spine.List{Fill: fill(v)}
	return l.Exceeds(size, count)
}

func fill(v store.Value) int { return min(max(v.Limits.ListNode, fillMin), fillMax) }

// Shrink makes a listpack of a quicklist that has become small: of one node, at half the limit.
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

// becomeQuicklist gives a list that encoding, with the settings of now.
func becomeQuicklist(ed *store.Edit) {
	lengthen(ed)
	v := ed.Resize(store.Quicklist, longBytes)
	binary.LittleEndian.PutUint16(v.Body[fillAt:], uint16(int16(fill(v))))
	binary.LittleEndian.PutUint16(v.Body[depthAt:], uint16(min(v.Limits.ListDepth, depthMax)))
}

// lengthen moves the run of a short list into a spine.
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

// shorten moves the only run of a spine into the body if it has become short enough to stay there for a while.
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

// open replaces the bytes from one place of a listpack's run to another by so many others, which the caller writes, and
// adds to its count.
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

// listpack returns the run of a list of that encoding.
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

// PushHead adds an element in front of all others, PushTail behind them.
func PushHead(ed *store.Edit, text []byte) {
	if v := ed.Value(); v.Encoding == store.Quicklist {
		l := spineOf(v)
		l.PushHead(text)
		return
	}
	put(ed, 0, 0, text, 1)
}

// PushTail adds an element behind all others.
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

// Insert adds an element before element i, or behind it.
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

// Set gives element i another text.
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

// Delete removes n elements from i on, which there must be.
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

// Pop removes the last element, or the first, after emit has had it, and does what Shrink does. There must be one.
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

// Remove removes up to n elements that equal a text, of which i is the first, on from there or back towards the head.
// It returns how many it removed.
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
	open(ed, 0, 0, 0, 0) // the run may be written to from here on
	run, _ = listpack(ed.Value())
	from, to, removed := want.Squeeze(run, first, n, back)
	open(ed, from, to, 0, -removed)
	shorten(ed)
	return removed
}
