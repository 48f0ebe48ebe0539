package sets

import (
	"encoding/binary"
	"iter"
	"slices"

	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
	"valkey/store/ptable"
)

// sieve is a filter for members. If its field in is true, it keeps those that are in all of sets (intersection);
// otherwise, those that are in none of them (difference).
type sieve struct {
	sets []Set
	in   bool
}

// siftUsual is how many members can be filtered at a time without a heap allocation.
const siftUsual = 128

// block returns, for each member of b, whether the sieve keeps it. The result reuses the memory of keep.
func (f *sieve) block(at ptable.Bucket, b block.Block, keep []bool) []bool {
	keep = keep[:0]
	for range b.Len() {
		keep = append(keep, true)
	}
	for _, s := range f.sets {
		switch s.v.Encoding {
		case store.Hashtable:
			t := s.table()
			t.Sift(at, b, keep, f.in)
		case store.Listpack:
			k := s.block()
			k.Sift(b, keep, f.in)
		default:
			for e := range b.Each {
				keep[e.Index] = keep[e.Index] && s.Has(e.Key) == f.in
			}
		}
	}
	return keep
}

func (f *sieve) keeps(m packed.Element) bool {
	return !slices.ContainsFunc(f.sets, func(s Set) bool { return s.Contains(m) != f.in })
}

// numbers yields the members of an intset that pass the filter f.
func (f *sieve) numbers(ints packed.Intset, yield func(int64) bool) {
	var room [siftUsual]int64
	for from := 0; from < ints.Len(); from += len(room) {
		kept := room[:min(len(room), ints.Len()-from)]
		for i := range kept {
			kept[i] = ints.At(from + i)
		}
		for _, s := range f.sets {
			if s.Ints() {
				kept = s.ints().Sift(kept, f.in)
				continue
			}
			kept = slices.DeleteFunc(kept, func(n int64) bool {
				return s.Contains(packed.Element{Num: n, IsNum: true}) != f.in
			})
		}
		for _, n := range kept {
			if !yield(n) {
				return
			}
		}
	}
}

// Sift yields the members of s that are in all of others or, if the argument in is false, in none of them.
func (s Set) Sift(others []Set, in bool) iter.Seq[packed.Element] {
	return func(yield func(packed.Element) bool) {
		f := sieve{sets: others, in: in}
		if s.Ints() {
			f.numbers(s.ints(), func(n int64) bool { return yield(packed.Element{Num: n, IsNum: true}) })
			return
		}
		if s.dense() {
			s.Each(func(m packed.Element) bool { return !f.keeps(m) || yield(m) })
			return
		}
		keep := make([]bool, 0, siftUsual)
		for at, b := range s.blocks {
			keep = f.block(at, b, keep)
			i := 0
			for key := range b.Keys {
				if keep[i] && !yield(packed.Element{Text: key}) {
					return
				}
				i++
			}
		}
	}
}

// AddSifted fills an empty set with the members that s.Sift yields. If s is large, it copies the table block by block
// instead of adding members one by one.
func AddSifted(ed *store.Edit, s Set, others []Set, in bool) {
	if s.Ints() && s.Len() <= intsLimit(s.v) && ed.Value().Encoding != store.Listpack {
		numbers := make([]int64, 0, intsUsual)
		for m := range s.Sift(others, in) {
			numbers = append(numbers, m.Num)
		}
		setInts(ed, numbers)
		return
	}
	if s.v.Encoding == store.Listpack && !s.dense() && copySifted(ed, s.block(), sieve{sets: others, in: in}) {
		return
	}
	ed.Batch(s.Len())
	if !s.large() {
		for m := range s.Sift(others, in) {
			AddMember(ed, m)
		}
		return
	}
	f, keep := sieve{sets: others, in: in}, make([]bool, 0, siftUsual)
	t := s.table()
	r := t.Pick(func(at ptable.Bucket, b block.Block) []bool { return f.block(at, b, keep) })
	adopt(ed, Set{s.v.Loose(store.Hashtable, binary.LittleEndian.AppendUint64(nil, uint64(r)))})
}

// adopt moves the members of table, which belongs to no key, into an empty set. The set gets the encoding that adding
// them one by one would give it.
func adopt(ed *store.Edit, table Set) {
	var numbers []int64
	if ed.Value().Encoding != store.Listpack {
		numbers, _ = table.asInts(make([]int64, 0, intsUsual))
	}
	switch {
	case len(numbers) > 0:
		setInts(ed, numbers)
	case table.Len() > table.v.Limits.Set.Entries:
		copy(ed.Resize(store.Hashtable, rootBytes).Body, table.v.Body)
		return
	default:
		for m := range table.Each {
			AddMember(ed, m)
		}
	}
	release(table.v)
}

// copySifted does the work of AddSifted (filling a set with the members that pass a filter) in one step, for a
// listpack-encoded source. It does nothing and returns false if the result might need an encoding other than listpack.
func copySifted(ed *store.Edit, b block.Block, f sieve) bool {
	v := ed.Value()
	keep := f.block(ptable.Bucket{}, b, make([]bool, 0, siftUsual))
	kept := b.Halves(keep)[1]
	i := 0
	begun := v.Encoding == store.Listpack
	for member := range b.Keys {
		if keep[i] {
			if _, isInt := integer.Parse(member); isInt && !begun || !fits(v, kept.Count-1, len(member), kept.Size) {
				return false
			}
			begun = true
		}
		i++
	}
	if kept.Count == 0 || b.Special() {
		return kept.Count == 0
	}
	b.WriteHalf(ed.Resize(store.Listpack, kept.Size).Body, kept, keep)
	return true
}

// large reports whether the set has too many members for the intset and listpack encodings.
func (s Set) large() bool {
	return s.v.Encoding == store.Hashtable && s.Len() > max(s.v.Limits.Intset, s.v.Limits.Set.Entries)
}

// AddAll fills an empty set with the union of the sets in all.
func AddAll(ed *store.Edit, all []Set) {
	first := 0
	for i, s := range all {
		if s.large() && s.Len() > all[first].Len() {
			first = i
		}
	}
	AddSifted(ed, all[first], nil, true)
	for i, s := range all {
		if i != first {
			merge(ed, s)
		}
	}
}

// merge adds the members of another set.
func merge(ed *store.Edit, s Set) {
	ed.Batch(s.Len())
	to := Set{ed.Value()}
	if s.Ints() || s.dense() || to.v.Encoding != store.Hashtable {
		for m := range s.Each {
			AddMember(ed, m)
		}
		return
	}
	t := to.table()
	for at, b := range s.blocks {
		t.Merge(at, b)
	}
}
