package sets

import (
	"iter"
	"math/rand/v2"

	"valkey/store"
	"valkey/store/packed"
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

// walkShare is how many members a walk passes in the time in which one is drawn: to draw more than this share of a big
// set, walking over all of it costs less.
const walkShare = 12

// Sample yields n different members, any n with the same probability, in no random order. The set must have as many.
func (s Set) Sample(n int, r *rand.Rand) iter.Seq[packed.Element] {
	if s.v.Encoding == store.Hashtable && n < s.Len()/walkShare {
		return func(yield func(packed.Element) bool) { s.draw(n, r, yield) }
	}
	return func(yield func(packed.Element) bool) {
		left, n := s.Len(), n
		for m := range s.Each { // Knuth's algorithm S: each is taken with the chance that it needs
			if r.IntN(left) < n {
				n--
				if !yield(m) || n == 0 {
					return
				}
			}
			left--
		}
	}
}

// draw draws members of a table until it has enough. The place of a member says whether it was drawn before.
func (s Set) draw(n int, r *rand.Rand, yield func(packed.Element) bool) {
	type place struct {
		bucket uint64
		index  int
	}
	t := s.table()
	drawn := make(map[place]struct{}, n)
	for len(drawn) < n {
		it := t.Random(r.Uint64())
		at := place{it.Bucket, it.Index}
		if _, ok := drawn[at]; ok {
			continue
		}
		drawn[at] = struct{}{}
		if !yield(packed.Element{Text: it.Key()}) {
			return
		}
	}
}
