package sets

import (
	"iter"
	"math/rand/v2"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
	"valkey/store/sample"
)

// Random returns a uniformly chosen member. The set must not be empty.
func (s Set) Random(r *rand.Rand) packed.Element {
	switch s.v.Encoding {
	case store.Intset:
		return packed.Element{Num: s.ints().At(r.IntN(s.Len())), IsNum: true}
	case store.Listpack:
		k := s.block()
		return k.Member(r.IntN(k.Len()))
	}
	t := s.table()
	it := t.Random(r.Uint64())
	return packed.Element{Text: it.Key()}
}

// Draws yields n random members, drawn with replacement. The set must not be empty.
func (s Set) Draws(n int64, r *rand.Rand) iter.Seq[packed.Element] {
	return func(yield func(packed.Element) bool) {
		if s.v.Encoding != store.Listpack {
			for n > 0 && yield(s.Random(r)) {
				n--
			}
			return
		}
		k := s.block()
		var index block.Index
		for k.Index(&index, n); n > 0; n-- {
			at := k.CursorAt(&index, r.IntN(k.Len()))
			if !yield(k.NextMember(&at)) {
				return
			}
		}
	}
}

// Pop removes a random member and appends its text to dst. The set must not be empty.
func Pop(ed *store.Edit, r *rand.Rand, dst []byte) []byte {
	s := Set{ed.Value()}
	switch s.v.Encoding {
	case store.Intset:
		at := r.IntN(s.Len())
		dst = packed.Element{Num: s.ints().At(at), IsNum: true}.Append(dst)
		removeAt(ed, s, at)
	case store.Listpack:
		k := s.block()
		at := r.IntN(k.Len())
		dst = k.Member(at).Append(dst)
		removeAt(ed, s, at)
	default:
		t := s.table()
		it := t.Random(r.Uint64())
		dst = append(dst, it.Key()...)
		t.Remove(&it)
	}
	return dst
}

// PopPacked removes n random members in one pass from a listpack-encoded set of more than n. It calls take with each;
// the member is valid only during that call.
func PopPacked(ed *store.Edit, n int, r *rand.Rand, take func(packed.Element)) {
	s := Set{ed.Value()}
	k := s.block()
	var at block.Cursor
	places := make([]int, 0, n)
	for i := range sample.Ranks(r, n, k.Len()) {
		k.Seek(&at, i)
		take(k.NextMember(&at))
		places = append(places, i)
	}
	ed.Resize(store.Listpack, k.DeleteMembers(places))
}

// walkShare is how many members a walk visits in the time of one random draw. To sample more than 1/walkShare of a
// table, walking all of it is cheaper.
const walkShare = 12

// Sample yields n distinct members. Every subset is equally likely, but the order is not random. The set must have at
// least n members.
func (s Set) Sample(n int, r *rand.Rand) iter.Seq[packed.Element] {
	return func(yield func(packed.Element) bool) {
		switch {
		case n == s.Len():
			s.Each(yield)
		case s.v.Encoding != store.Hashtable:
			s.pick(n, r, yield)
		case n < s.Len()/walkShare:
			s.draw(n, r, yield)
		default:
			s.sift(n, r, yield)
		}
	}
}

// pick samples a small set by drawing n distinct indexes.
func (s Set) pick(n int, r *rand.Rand, yield func(packed.Element) bool) {
	if s.Ints() {
		ints := s.ints()
		for i := range sample.Ranks(r, n, ints.Len()) {
			if !yield(packed.Element{Num: ints.At(i), IsNum: true}) {
				return
			}
		}
		return
	}
	k := s.block()
	var at block.Cursor
	for i := range sample.Ranks(r, n, k.Len()) {
		k.Seek(&at, i)
		if !yield(k.NextMember(&at)) {
			return
		}
	}
}

// sift samples a table in one pass with Knuth's Algorithm S: each member is taken with probability needed/remaining.
func (s Set) sift(n int, r *rand.Rand, yield func(packed.Element) bool) {
	left := s.Len()
	for m := range s.Each {
		if r.IntN(left) < n {
			n--
			if !yield(m) || n == 0 {
				return
			}
		}
		left--
	}
}

// draw samples a table by drawing random members until it has n. It detects repeats by their position in the table.
func (s Set) draw(n int, r *rand.Rand, yield func(packed.Element) bool) {
	type memberSlot struct {
		bucket uint64
		index  int
	}
	t := s.table()
	drawn := make(map[memberSlot]struct{}, n)
	for len(drawn) < n {
		it := t.Random(r.Uint64())
		at := memberSlot{it.Bucket, it.Index}
		if _, ok := drawn[at]; ok {
			continue
		}
		drawn[at] = struct{}{}
		if !yield(packed.Element{Text: it.Key()}) {
			return
		}
	}
}
