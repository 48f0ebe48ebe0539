// Package sets is the kind of sets. A set has one of three forms, and passes from one to the next where Valkey's does,
// as OBJECT ENCODING shows them:
//
//	intset      numbers in rising order, in the body of the entry
//	listpack    a tagged block in the body, in order of insertion; dense from its first integer on
//	hashtable   a packed table, of which the body has the reference
//
// A Set is a view for reading; functions that take an Edit change one. What a member is lies in the memory of the set,
// or is a number where the form has numbers: packed.Element says which. A reader starts here, then change.go.
package sets

import (
	"encoding/binary"

	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/ptable"
)

// rootBytes is the body of a table: where it is.
const rootBytes = 8

// Set is a view of a set, good until the next change of the store.
type Set struct{ v store.Value }

// Of returns the set of an entry, which may be missing.
func Of(e store.Entry) Set {
	if !e.Exists() {
		return Set{store.NoValue}
	}
	return Set{e.Value()}
}

func (s Set) ints() packed.Intset { return packed.Intset(s.v.Body) }

func (s Set) block() block.Block { return block.At(s.v.Arena, s.v.Body, block.Keys) }

// dense reports whether the set is a block that stores integers in binary. Any other block of a small set has no
// integer, or is special.
func (s Set) dense() bool {
	if s.v.Encoding != store.Listpack {
		return false
	}
	k := s.block()
	return k.Dense()
}

func (s Set) table() ptable.Table {
	t := ptable.At(s.v.Arena, &s.v.Hash, mem.Ref(binary.LittleEndian.Uint64(s.v.Body)))
	if c, ok := s.v.Cuts.(*cuts); ok {
		t.Cuts = &c.Cuts
	}
	return t
}

// Len returns how many members there are.
func (s Set) Len() int {
	switch s.v.Encoding {
	case store.Intset:
		return s.ints().Len()
	case store.Listpack:
		k := s.block()
		return k.Len()
	case store.Hashtable:
		t := s.table()
		return t.Len()
	}
	return 0
}

// Ints reports whether the set has the form of numbers alone, whose members come in rising order.
func (s Set) Ints() bool { return s.v.Encoding == store.Intset }

// Has reports whether a text is a member.
func (s Set) Has(text []byte) bool {
	switch s.v.Encoding {
	case store.Intset:
		n, ok := integer.Parse(text)
		if ok {
			_, ok = s.ints().Find(n)
		}
		return ok
	case store.Listpack:
		k := s.block()
		return k.Find(block.TagOf(s.v.Hash.Sum64(text)), text) >= 0
	case store.Hashtable:
		t := s.table()
		return t.Has(t.Hash(text), text)
	}
	return false
}

// Contains reports whether a member of another set is one of this.
func (s Set) Contains(m packed.Element) bool {
	if !m.IsNum {
		return s.Has(m.Text)
	}
	if s.v.Encoding == store.Intset {
		_, ok := s.ints().Find(m.Num)
		return ok
	}
	var room [packed.IntTextMax]byte
	return s.Has(m.Bytes(&room))
}

// Each yields all members.
func (s Set) Each(yield func(packed.Element) bool) {
	switch {
	case s.dense():
		k := s.block()
		k.DenseMembers(yield)
	case s.Ints():
		ints := s.ints()
		for i := range ints.Len() {
			if !yield(packed.Element{Num: ints.At(i), IsNum: true}) {
				return
			}
		}
	default:
		for _, b := range s.blocks {
			for key := range b.Keys {
				if !yield(packed.Element{Text: key}) {
					return
				}
			}
		}
	}
}

// blocks yields the blocks of a set of texts, which is not dense.
func (s Set) blocks(yield func(ptable.Bucket, block.Block) bool) {
	switch s.v.Encoding {
	case store.Listpack:
		yield(ptable.Bucket{}, s.block())
	case store.Hashtable:
		t := s.table()
		t.Each(yield)
	}
}

// Scan emits some members and returns the cursor for the next, 0 after the last; a scan begins with 0. A small set
// comes whole, a table by buckets: who is a member from the first call to the last comes at least once. A member is
// valid only until each returns.
func (s Set) Scan(cursor uint64, each func(member []byte)) (next uint64) {
	switch s.v.Encoding {
	case store.Intset:
		var room block.Digits
		ints := s.ints()
		for i := range ints.Len() {
			each(integer.Format(ints.At(i), &room))
		}
	case store.Listpack:
		var room block.Digits
		var at block.Cursor
		k := s.block()
		for range k.Len() {
			each(k.NextKey(&at, &room))
		}
	case store.Hashtable:
		t := s.table()
		return t.Scan(cursor, func(k block.Block) {
			for key := range k.Keys {
				each(key)
			}
		})
	}
	return 0
}
