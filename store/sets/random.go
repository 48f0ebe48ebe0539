package sets

import (
	"iter"
	"math/rand/v2"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
	"valkey/store/sample"
)

// Random returns a member of a set that has some, each with the same probability.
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

// Draws yields members of a set that has some, each drawn from all, n times.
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

// Pop removes a random member of a set that has some, and returns its text behind dst.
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

// PopPacked removes n random members in one pass from a set of the form listpack that has more. take gets each of them,
// valid until it returns.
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

// walkShare is how many members a walk passes in the time in which one is drawn: to draw more than this share of a big
// set, walking over all of it costs less.
const walkShare = 12

// Sample yields n different members, any n with the same probability, in no random order. The set must have as many.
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

// pick takes members of a small set by their places.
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

// sift walks through a table by Knuth's algorithm S: each member is taken with the chance that it needs.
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

// draw draws members of a table until it has enough. The place of a member says whether it was drawn before.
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
