package sets

import (
	"encoding/binary"
	"iter"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
	"valkey/store/ptable"
)

// sieve keeps the members that all of some sets have, or with in false those that none of them has.
type sieve struct {
	sets []Set
	in   bool
	keep []bool
}

// block tells of each member in a block whether it is kept.
func (f *sieve) block(at ptable.Bucket, b block.Block) []bool {
	f.keep = f.keep[:0]
	for range b.Len() {
		f.keep = append(f.keep, true)
	}
	for _, s := range f.sets {
		switch s.v.Encoding {
		case store.Hashtable:
			t := s.table()
			t.Sift(at, b, f.keep, f.in)
		case store.Listpack:
			k := s.block()
			k.Sift(b, f.keep, f.in)
		default:
			for e := range b.Each {
				f.keep[e.Index] = f.keep[e.Index] && s.Has(e.Key) == f.in
			}
		}
	}
	return f.keep
}

func (f *sieve) number(m packed.Element) bool {
	for _, s := range f.sets {
		if s.Contains(m) != f.in {
			return false
		}
	}
	return true
}

// Sift yields the members that all other sets have, or with in false those that none of them has.
func (s Set) Sift(others []Set, in bool) iter.Seq[packed.Element] {
	return func(yield func(packed.Element) bool) {
		f := sieve{sets: others, in: in}
		if s.Ints() {
			for m := range s.Each {
				if f.number(m) && !yield(m) {
					return
				}
			}
			return
		}
		for at, b := range s.blocks {
			keep := f.block(at, b)
			for e := range b.Each {
				if keep[e.Index] && !yield(packed.Element{Text: e.Key}) {
					return
				}
			}
		}
	}
}

// AddSifted adds to a set without members what Sift yields. Of a table it copies the blocks, if the result can only be
// one too.
func AddSifted(ed *store.Edit, s Set, others []Set, in bool) {
	if !s.large() {
		for m := range s.Sift(others, in) {
			AddMember(ed, m)
		}
		return
	}
	f := sieve{sets: others, in: in}
	t := s.table()
	r := t.Pick(f.block)
	picked := Set{s.v.Loose(store.Hashtable, binary.LittleEndian.AppendUint64(nil, uint64(r)))}
	if picked.large() {
		copy(ed.Resize(store.Hashtable, rootBytes).Body, picked.v.Body)
		return
	}
	for m := range picked.Each {
		AddMember(ed, m)
	}
	release(picked.v)
}

// large reports whether the set has so many members that it can only be a table.
func (s Set) large() bool {
	return s.v.Encoding == store.Hashtable && s.Len() > max(s.v.Limits.Intset, s.v.Limits.Set.Entries)
}

// AddAll adds to a set without members those of several sets.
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
	to := Set{ed.Value()}
	if s.Ints() || to.v.Encoding != store.Hashtable {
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
