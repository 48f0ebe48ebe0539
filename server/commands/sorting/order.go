package sorting

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"valkey/internal/double"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/tree"
)

// elements holds the elements being sorted. It uses offsets instead of a pointer per element, as there may be millions.
type elements struct {
	// text holds the bytes of all elements and of their BY weights.
	text  []byte
	items []item
	// spare is the second buffer of the radix sort in sortRanks.
	spare []item
	// near is the buffer into which the method each gathers a batch of elements.
	near []byte
	room scratch
}

// pool reuses the buffers of small sorts, for which allocation would take as long as the sort itself.
var pool = sync.Pool{New: func() any { return new(elements) }}

func (l *elements) release() {
	const itemsMax, bytesMax = 4 << 10, 128 << 10
	if cap(l.items) <= itemsMax && max(cap(l.text), cap(l.near), cap(l.room.name)) <= bytesMax {
		l.text, l.items = l.text[:0], l.items[:0]
		pool.Put(l)
	}
}

type item struct {
	// rank is a sort key that decides the order of items whose ranks differ. It encodes the score or, with ALPHA, the
	// first eight bytes after the prefix that all elements share.
	rank uint64
	// at and by are the offsets of the element and of its weight in elements.text.
	at, by int
	// len and byLen are the lengths of the element and of its weight. byLen is missing (-1) if the BY lookup found
	// nothing.
	len, byLen int32
}

const missing = -1

func (l *elements) element(it *item) []byte { return l.text[it.at : it.at+int(it.len)] }

func (l *elements) weight(it *item) []byte { return l.text[it.by : it.by+int(it.byLen)] }

// walkStep is how many elements one call of Kind.Walk reads.
const walkStep = 1000

// load reads the elements of en, sorts them, and keeps only those that LIMIT selects.
func (l *elements) load(c *engine.Call, en store.Entry, o *options) error {
	if !en.Exists() {
		return nil
	}
	n := en.Elements()
	from, to := o.window(n)
	native := o.unsorted && en.Type() != store.Set // A set has no inherent order for DESC to reverse.
	enough := n
	if native && !o.desc {
		enough = to
	}
	l.items = withRoom(l.items, enough)
	k, v := en.Kind(), en.Value()
	if enough == n {
		l.text = withRoom(l.text, len(v.Body)+k.Outside(v)) // An estimate of the elements' total size.
	}
	for at, more := uint64(0), true; more && len(l.items) < enough; more = at != 0 {
		at = k.Walk(v, at, walkStep, func(e store.Element) {
			l.items = append(l.items, item{at: len(l.text), len: int32(len(e.Key))})
			l.text = append(l.text, e.Key...)
		})
	}
	switch {
	case !o.unsorted:
		if err := l.weigh(c, o); err != nil {
			return err
		}
		l.sort(o, to)
	case native && o.desc:
		slices.Reverse(l.items)
	}
	l.items = l.items[:copy(l.items, l.items[from:to])]
	return nil
}

// withRoom returns an empty slice with a capacity of at least n, reusing s if it is large enough.
func withRoom[T byte | item](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, 0, n)
	}
	return s[:0]
}

// sharedPrefix returns the length of the prefix that all elements have in common.
func (l *elements) sharedPrefix() int {
	const most = 64 // Longer prefixes are cut off, to bound the work.
	first := l.element(&l.items[0])
	first = first[:min(len(first), most)]
	for i := range l.items {
		for !bytes.HasPrefix(l.element(&l.items[i]), first) {
			first = first[:len(first)-1]
		}
	}
	return len(first)
}

// weigh finds each element's weight, the value that it is sorted by, and sets its rank.
func (l *elements) weigh(c *engine.Call, o *options) error {
	sound, shared := true, 0
	if o.alpha && !o.by.varies {
		shared = l.sharedPrefix()
	}
	for i := range l.items {
		it := &l.items[i]
		var ok bool
		weight := l.element(it)
		if o.by.varies {
			weight, ok = o.by.lookup(c, weight, &l.room)
			it.by, it.byLen = len(l.text), int32(len(weight))
			if !ok {
				it.byLen = missing
			}
		}
		switch {
		case o.alpha:
			var begin [8]byte
			copy(begin[:], weight[shared:])
			it.rank = binary.BigEndian.Uint64(begin[:])
			if o.by.varies {
				l.text = append(l.text, weight...)
			}
		case it.byLen == missing:
			it.rank = tree.Order(0)
		default:
			score, ok := number(weight)
			it.rank = tree.Order(score)
			sound = sound && ok
		}
		if o.desc {
			it.rank = ^it.rank
		}
	}
	if !sound {
		return errScores
	}
	return nil
}

func number(text []byte) (f float64, ok bool) {
	// A fast path for integers, which may be padded with leading zeros.
	if n, ok := integer.Parse(bytes.TrimLeft(text, "0")); ok && (n > 0 || text[0] == '-') {
		return float64(n), true
	}
	f, err := double.Parse(text)
	return f, err == nil && !math.IsNaN(f)
}

// sort orders the items. Only l.items[:first] is guaranteed to be correct afterwards.
func (l *elements) sort(o *options, first int) {
	// Compare bytes rather than by locale, so that the order is the same on every machine.
	order := func(a, b item) int { return bytes.Compare(l.element(&a), l.element(&b)) }
	sort := slices.SortFunc[[]item]
	if o.alpha && o.by.varies {
		byElement := order
		order = func(a, b item) int {
			if a.byLen == missing || b.byLen == missing {
				return cmp.Compare(min(a.byLen, 0), min(b.byLen, 0))
			}
			return bytes.Compare(l.weight(&a), l.weight(&b))
		}
		sort = slices.SortStableFunc[[]item] // Different elements can have equal weights.
		byWeight := order
		if o.total {
			order = func(a, b item) int { return cmp.Or(byWeight(a, b), byElement(a, b)) }
		}
	}
	if o.desc {
		up := order
		order = func(a, b item) int { return up(b, a) }
	}
	byRank := func(a, b item) int {
		if a.rank != b.rank {
			return cmp.Compare(a.rank, b.rank)
		}
		return order(a, b)
	}
	if len(l.items) < manyItems {
		if first <= fewItems {
			selectFirst(l.items, first, byRank)
		} else {
			sort(l.items, byRank)
		}
		return
	}
	l.sortRanks()
	for from, to := 0, 0; from < len(l.items); from = to {
		for to = from + 1; to < len(l.items) && l.items[to].rank == l.items[from].rank; {
			to++
		}
		if to > from+1 {
			sort(l.items[from:to], order)
		}
	}
}

// fewItems is the most wanted items for which selectFirst is used instead of a full sort.
const fewItems = 16

// selectFirst puts the n least items in front, in a stable order. It overwrites the others.
func selectFirst(items []item, n int, order func(a, b item) int) {
	for i, it := range items {
		at := min(i, n)
		for ; at > 0 && order(it, items[at-1]) < 0; at-- {
			items[at] = items[at-1]
		}
		items[at] = it
	}
}

// manyItems is the number of items from which the radix sort, sortRanks, is faster than a comparison sort.
const manyItems = 256

// sortRanks sorts the items by rank with a radix sort, lowest byte first. It skips the bytes in which all ranks agree.
func (l *elements) sortRanks() {
	var counts [8][256]int
	for i := range l.items {
		for b, rank := 0, l.items[i].rank; b < 8; b++ {
			counts[b][byte(rank)]++
			rank >>= 8
		}
	}
	to := withRoom(l.spare, len(l.items))[:len(l.items)]
	for b := range counts {
		places := &counts[b]
		if places[byte(l.items[0].rank>>(8*b))] == len(l.items) {
			continue
		}
		at := 0
		for i, n := range places {
			places[i] = at
			at += n
		}
		for i := range l.items {
			place := &places[byte(l.items[i].rank>>(8*b))]
			to[*place] = l.items[i]
			*place++
		}
		l.items, to = to, l.items
	}
	l.spare = to
}

// each calls emit for each value of the result: every element, or the GET lookups for every element. ok is false if a
// lookup found nothing.
func (l *elements) each(c *engine.Call, o *options, emit func(text []byte, ok bool)) {
	for some := range slices.Chunk(l.items, gatherItems) {
		l.near = l.near[:0]
		for i := range some {
			l.near = append(l.near, l.element(&some[i])...)
		}
		rest := l.near
		for i := range some {
			element := rest[:some[i].len]
			rest = rest[len(element):]
			if len(o.get) == 0 {
				emit(element, true)
			}
			for j := range o.get {
				emit(o.get[j].lookup(c, element, &l.room))
			}
		}
	}
}

// gatherItems is how many sorted elements are copied into one buffer before they are used, so that their cache misses
// overlap.
const gatherItems = 64
