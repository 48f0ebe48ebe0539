package spine

import (
	"math"

	"valkey/store/packed"
)

// The constants of Valkey's rule for when a node is full.
const (
	sizeSafety = 8192 // size limit in bytes of a node when Fill is an element count
	overhead   = 8    // bytes that Valkey assumes for a new element's encoding overhead
)

// fillSizes are the limits in bytes that a negative Fill stands for.
var fillSizes = [...]int{4096, 8192, 16384, 32768, 65536}

// List is a Spine with the rules of a list: when a node is full, where it is split, and which nodes are merged. The
// rules match Valkey's exactly, so that lists have the same nodes after the same commands.
type List struct {
	Spine
	// Fill is list-max-listpack-size: the maximum elements per node or, if negative, its maximum size, from −1 for 4 KiB
	// to −5 for 64 KiB.
	Fill int
	// Large, if not zero, is the size in bytes from which an element gets a node to itself; DEBUG sets it. With zero, that
	// happens to elements that exceed a node's size limit.
	Large int
	// Depth is list-compress-depth: how many nodes at either end are not compressed; 0 compresses none.
	Depth int
}

func (l *List) sizeMax() int { return fillSizes[min(-l.Fill, len(fillSizes))-1] }

// large reports whether an element of n bytes gets a node to itself.
func (l *List) large(n int) bool {
	switch {
	case l.Large != 0:
		return n >= l.Large && n > 0
	case l.Fill >= 0:
		return n > sizeSafety
	}
	return n > l.sizeMax()
}

// Exceeds reports whether a packed node of size bytes, as a listpack, and count elements is over the limit.
func (l *List) Exceeds(size, count int) bool {
	if l.Fill < 0 {
		return size > l.sizeMax()
	}
	return size > sizeSafety || count > max(l.Fill, 1)
}

// Limits returns the maximum bytes and elements of a packed node according to Fill alone, ignoring sizeSafety.
func (l *List) Limits() (bytes, count int) {
	if l.Fill < 0 {
		return l.sizeMax(), math.MaxInt
	}
	return math.MaxInt, max(l.Fill, 1)
}

// takes reports whether node n can accept another element of size bytes.
func (l *List) takes(n Node, size int) bool {
	return !l.Plain(n) && l.Takes(l.Size(n), l.Count(n), size)
}

// Takes reports whether a packed node with count elements in run bytes can accept another element of size bytes.
func (l *List) Takes(run, count, size int) bool {
	return !l.large(size) && !l.Exceeds(run+packed.ListpackExtra+size+overhead, count+1)
}

// add inserts a new node that holds only text, before position n.
func (l *List) add(n Node, text []byte) {
	if l.large(len(text)) {
		l.Insert(n, text, 1, true, [2]uint64{})
		return
	}
	n = l.Make(n, packed.SizeOf(text), 1, false, [2]uint64{})
	packed.Append(l.Run(n)[:0], text)
}

// into replaces the range from..to of node n's packed bytes with the element text, and adds count to the node's element
// count.
func (l *List) into(n Node, from, to int, text []byte, count int) {
	packed.Append(l.Open(n, from, to, packed.SizeOf(text), count)[:0], text)
}

// PushHead adds an element in front of all others.
func (l *List) PushHead(text []byte) {
	if l.Nodes() > 0 {
		if n := l.First(); l.takes(n, len(text)) {
			l.into(n, 0, 0, text, 1)
			return
		}
		l.Trim(l.First())
	}
	l.add(l.First(), text)
	l.recompress(0)
}

// PushTail adds an element after all others.
func (l *List) PushTail(text []byte) {
	if l.Nodes() == 0 {
		l.add(l.First(), text)
		return
	}
	n := l.Last()
	if l.takes(n, len(text)) {
		l.into(n, l.Size(n), l.Size(n), text, 1)
		return
	}
	l.Trim(n)
	l.add(After(n), text)
	l.recompress(l.Nodes() - 1)
}

// PushAll pushes the elements in order, at the tail or else the head. Elements that share a node are written in one
// step.
func (l *List) PushAll(texts [][]byte, tail bool) {
	for len(texts) > 0 {
		var n Node
		at := 0
		if tail {
			l.PushTail(texts[0])
			n = l.Last()
			at = l.Size(n)
		} else {
			l.PushHead(texts[0])
			n = l.First()
		}
		if texts = texts[1:]; len(texts) == 0 || l.Plain(n) {
			continue
		}
		size := l.Size(n)
		count := l.Count(n)
		bytes := 0
		fit := 0
		for ; fit < len(texts) && l.Takes(size+bytes, count+fit, len(texts[fit])); fit++ {
			bytes += packed.SizeOf(texts[fit])
		}
		if fit > 0 {
			packed.Fill(l.Open(n, at, at, bytes, fit), texts[:fit], !tail)
			texts = texts[fit:]
		}
	}
}

// Append adds a node after all others; the arguments are those of Insert.
func (l *List) Append(run []byte, count int, plain bool) {
	l.Insert(l.End(), run, count, plain, [2]uint64{})
	l.recompress(l.Nodes() - 1)
}

// Get returns element i. It is valid until the list changes.
func (l *List) Get(i int) packed.Element {
	n, within := l.Locate(i)
	if l.Plain(n) {
		return packed.Element{Text: l.Run(n)}
	}
	run := l.Run(n)
	e, _ := packed.First(run[packed.Skip(run, within, l.Count(n)):])
	return e
}

// Pop passes the last element, or else the first, to emit and then removes it. The list must not be empty.
func (l *List) Pop(last bool, emit func(packed.Element)) {
	n := l.First()
	if last {
		n = l.Last()
	}
	changing := l.changing(n)
	run := l.Run(n)
	from := 0
	size := 0
	if l.Plain(n) {
		emit(packed.Element{Text: run})
	} else {
		var e packed.Element
		e, size = packed.End(run, last)
		if last {
			from = len(run) - size
		}
		emit(e)
	}
	if l.Count(n) == 1 {
		l.Remove(n)
	} else {
		l.Open(n, from, from+size, 0, -1)
	}
	l.recompress(changing)
}

// Each visits elements from i on, up to n of them, until emit returns false.
func (l *List) Each(i, n int, emit func(packed.Element) bool) {
	if i >= l.Len() || n <= 0 {
		return
	}
	node, within := l.Locate(i)
	for ok, more := true, true; ok && more && n > 0; node, ok = l.Next(node) {
		run := l.Run(node)
		if l.Plain(node) {
			n, more = n-1, emit(packed.Element{Text: run})
			continue
		}
		n, more = packed.Each(run[packed.Skip(run, within, l.Count(node)):], n, emit)
		within = 0
	}
}

// EachBack visits elements from i on towards the head, up to n of them, until emit returns false.
func (l *List) EachBack(i, n int, emit func(packed.Element) bool) {
	if i < 0 || n <= 0 {
		return
	}
	node, within := l.Locate(i)
	for ok, more := true, true; ok && more && n > 0; node, ok = l.Prev(node) {
		run := l.Run(node)
		if l.Plain(node) {
			n--
			more = emit(packed.Element{Text: run})
			within = -1
			continue
		}
		if within >= 0 {
			run = run[:packed.Skip(run, within+1, l.Count(node))]
		}
		n, more = packed.EachBack(run, n, emit)
		within = -1
	}
}

// Search calls found with the index of each element that matches want, until found returns false. It examines up to
// limit elements from the head or, with back, from the tail; indexes count from that end. The list must not be empty.
func (l *List) Search(want *packed.Want, limit int, back bool, found func(i int) bool) {
	node, passed := l.First(), 0
	if back {
		node = l.Last()
	}
	foundInNode := func(i int) bool { return found(passed + i) }
	for ok := true; ok && passed < limit; {
		if l.Plain(node) {
			if want.Is(packed.Element{Text: l.Run(node)}) && !found(passed) {
				return
			}
		} else if !want.Search(l.Run(node), limit-passed, back, foundInNode) {
			return
		}
		passed += l.Count(node)
		if back {
			node, ok = l.Prev(node)
		} else {
			node, ok = l.Next(node)
		}
	}
}

// Delete removes n elements from i on.
func (l *List) Delete(i, n int) {
	if n = min(n, l.Len()-i); n <= 0 {
		return
	}
	node, within := l.Locate(i)
	defer l.recompress(l.changing(node))
	for n > 0 {
		l.between()
		count := l.Count(node)
		take := min(count-within, n)
		n -= take
		if take == count {
			number := l.number(node)
			l.Remove(node)
			if n > 0 {
				node = l.Nth(number)
			}
			continue
		}
		run := l.Run(node)
		from := packed.Skip(run, within, count)
		l.Edit(node, from, packed.Skip(run, within+take, count), nil, -take)
		within = 0
		if n > 0 {
			node, _ = l.Next(node)
		}
	}
}

// DeleteEqual removes up to n elements that match want, searching towards the tail or, with back, towards the head. i
// is the index of the first match. It returns how many it removed.
func (l *List) DeleteEqual(i int, want *packed.Want, n int, back bool) (removed int) {
	first, _ := l.Locate(i)
	for number := l.number(first); removed < n && number >= 0 && number < l.Nodes(); {
		l.between()
		node := l.Nth(number)
		empty := false
		if l.Plain(node) {
			if empty = want.Is(packed.Element{Text: l.Run(node)}); empty {
				removed++
			}
		} else {
			removed += l.deleteIn(node, want, n-removed, back)
			empty = l.Count(node) == 0
		}
		if empty {
			l.Remove(node)
		}
		l.recompress(number)
		if back {
			number--
		} else if !empty {
			number++
		}
	}
	return removed
}

func (l *List) deleteIn(node Node, want *packed.Want, n int, back bool) (removed int) {
	first, ok := want.Nearest(l.Run(node), back)
	if !ok {
		return 0
	}
	// This empty edit lets running snapshots save the node and decompresses it, so that its bytes may be written to.
	l.Edit(node, 0, 0, nil, 0)
	from, to, removed := want.Squeeze(l.Run(node), first, n, back)
	l.Edit(node, from, to, nil, -removed)
	return removed
}

// InsertBefore adds an element before element i.
func (l *List) InsertBefore(i int, text []byte) { l.insertAt(i, text, false) }

// InsertAfter adds an element after element i.
func (l *List) InsertAfter(i int, text []byte) { l.insertAt(i, text, true) }

func (l *List) insertAt(i int, text []byte, after bool) {
	n, within := l.Locate(i)
	defer l.recompress(l.changing(n))
	count := l.Count(n)
	// k is the new element's index within n, and place is where a new neighbouring node would go.
	k, place := within, n
	if after {
		k, place = within+1, After(n)
	}
	edge := after && k == count || !after && k == 0
	if !l.takes(n, len(text)) {
		l.insertBeside(n, place, k, edge, after, text)
		return
	}
	at := packed.Skip(l.Run(n), k, count)
	l.into(n, at, at, text, 1)
}

// insertBeside inserts text that belongs at index k of node n when n cannot accept it. The text goes into a neighbour
// or into a new node at place, or else n is split first.
func (l *List) insertBeside(n, place Node, k int, edge, after bool, text []byte) {
	large := l.large(len(text))
	switch {
	case edge || l.Plain(n):
		beside, ok := l.Prev(n)
		if after {
			beside, ok = l.Next(n)
		}
		switch {
		case !large && edge && ok && l.takes(beside, len(text)) && after:
			l.into(beside, 0, 0, text, 1)
		case !large && edge && ok && l.takes(beside, len(text)):
			l.into(beside, l.Size(beside), l.Size(beside), text, 1)
		default:
			l.add(place, text)
		}
	case large:
		number := l.number(n)
		l.splitNode(n, k)
		l.add(l.Nth(number+1), text)
	default:
		number := l.number(n)
		l.splitNode(n, k)
		if after {
			l.into(l.Nth(number+1), 0, 0, text, 1)
			l.joinRound(number)
		} else {
			// The half before the insertion point counts as the newly split-off node, so try merges around the other half.
			n = l.Nth(number)
			l.into(n, l.Size(n), l.Size(n), text, 1)
			l.joinRound(number + 1)
		}
	}
}

// splitNode splits n in two, after its first k elements.
func (l *List) splitNode(n Node, k int) {
	count := l.Count(n)
	run := l.Run(n)
	at := packed.Skip(run, k, count)
	number := l.number(n)
	l.Insert(After(n), run[at:], count-k, false, [2]uint64{})
	n = l.Nth(number)
	l.Edit(n, at, l.Size(n), nil, k-count)
}

// joinRound merges the nodes around node i where the result is within the limit. It tries, in order: the two before i,
// the two after i, i with its predecessor, and i with its successor.
func (l *List) joinRound(i int) {
	if l.join(i - 2) {
		i--
	}
	l.join(i + 1)
	if l.join(i - 1) {
		i--
	}
	l.join(i)
}

// join joins node i with the next, and reports whether it did.
func (l *List) join(i int) bool {
	if i < 0 || i+1 >= l.Nodes() {
		return false
	}
	n, m := l.Nth(i), l.Nth(i+1)
	size := l.Size(n) + l.Size(m) + packed.ListpackExtra
	if l.Plain(n) || l.Plain(m) || l.Exceeds(size, l.Count(n)+l.Count(m)) {
		return false
	}
	// Otherwise Run(m) would decompress into the shared buffer, which Edit could overwrite when it passes n to a snapshot.
	l.expand(m)
	l.Edit(n, l.Size(n), l.Size(n), l.Run(m), l.Count(m))
	l.Remove(m)
	return true
}

// Set replaces element i with text.
func (l *List) Set(i int, text []byte) {
	n, within := l.Locate(i)
	defer l.recompress(l.changing(n))
	large := l.large(len(text))
	plain := l.Plain(n)
	count := l.Count(n)
	switch {
	case !plain && !large:
		run := l.Run(n)
		from := packed.Skip(run, within, count)
		l.into(n, from, from+packed.Size(run[from:]), text, 0)
	case plain && large:
		number := l.number(n)
		l.Remove(n)
		l.add(l.placeOf(number), text)
	case plain:
		l.InsertAfter(i, text)
		n, _ = l.Locate(i)
		l.Remove(n)
	default: // A large element replaces one inside a packed node.
		number := l.number(n)
		if within != count-1 {
			l.splitNode(n, within+1)
			n = l.Nth(number)
		}
		l.add(After(n), text)
		n = l.Nth(number)
		if l.Count(n) == 1 {
			l.Remove(n)
			return
		}
		size := packed.LastSize(l.Run(n))
		l.Edit(n, l.Size(n)-size, l.Size(n), nil, -1)
		l.joinRound(number + 1)
	}
}

// placeOf returns the position before node i, or after the last node if there is no node i.
func (l *List) placeOf(i int) Node {
	if i < l.Nodes() {
		return l.Nth(i)
	}
	if i == 0 {
		return Node{}
	}
	return After(l.Last())
}
