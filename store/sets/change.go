package sets

import (
	"encoding/binary"
	"slices"

	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
	"valkey/store/ptable"
)

// intsMax caps set-max-intset-entries, since a larger intset would not fit the RDB format.
const intsMax = 1 << 30

func intsLimit(v store.Value) int { return min(v.Limits.Intset, intsMax) }

// Expect prepares a set for a command that adds n members, starting with first. As in Valkey, a new set gets its
// encoding here, and a small one becomes a table at once if n alone exceeds its limit.
func Expect(ed *store.Edit, first []byte, n int) {
	ed.Batch(n)
	v := ed.Value()
	_, isInt := integer.Parse(first)
	switch {
	case v.Encoding == store.Raw && isInt && n <= v.Limits.Intset:
		ed.Resize(store.Intset, 0)
	case v.Encoding == store.Raw && n <= v.Limits.Set.Entries:
		ed.Resize(store.Listpack, 0)
	case v.Encoding == store.Raw,
		v.Encoding == store.Intset && n > v.Limits.Intset,
		v.Encoding == store.Listpack && n > v.Limits.Set.Entries:
		becomeTable(ed, n)
	}
}

// Begin gives a new set the intset encoding if ints is true, and otherwise listpack.
func Begin(ed *store.Edit, ints bool) {
	if ints {
		ed.Resize(store.Intset, 0)
	} else {
		ed.Resize(store.Listpack, 0)
	}
}

// Add adds a member and reports whether it is new.
func Add(ed *store.Edit, text []byte) bool {
	s := Set{ed.Value()}
	switch s.v.Encoding {
	case store.Hashtable:
		t := s.table()
		return t.Put(t.Hash(text), text, nil, block.NoDeadline)
	case store.Listpack:
		if k := s.block(); fits(s.v, k.Len(), len(text), k.Size()+k.OuterBytes()) {
			return addPacked(ed, text)
		}
		if s.Has(text) {
			return false
		}
	default:
		n, isInt := integer.Parse(text)
		if isInt {
			return addInt(ed, n)
		}
		if fits(s.v, s.Len(), max(len(text), longest(s.ints())), s.Len()*packed.IntTextMax) {
			becomePacked(ed)
			return Add(ed, text)
		}
	}
	becomeTable(ed, s.Len()+1)
	return Add(ed, text)
}

// AddEach adds each of texts, and returns how many were new.
func AddEach(ed *store.Edit, texts [][]byte) (added int) {
	for i, text := range texts {
		if s := (Set{ed.Value()}); len(texts)-i > 1 && s.v.Encoding == store.Hashtable {
			return added + putAll(s, len(texts)-i, func(j int) []byte { return texts[i+j] })
		}
		if Add(ed, text) {
			added++
		}
	}
	return added
}

// putAll adds n members to a table, and returns how many are new.
func putAll(s Set, n int, member func(i int) []byte) (added int) {
	t := s.table()
	return t.PutAll(n, func(i int) ([]byte, []byte, int64) { return member(i), nil, block.NoDeadline })
}

// RemoveEach removes each of texts, and returns how many were members.
func RemoveEach(ed *store.Edit, texts [][]byte) (removed int) {
	if s := (Set{ed.Value()}); len(texts) > 1 && s.v.Encoding == store.Hashtable {
		t := s.table()
		return t.DeleteAll(texts)
	}
	ed.Batch(len(texts))
	for _, text := range texts {
		if Remove(ed, text) {
			removed++
		}
	}
	return removed
}

// AddMember is Add for a member taken from another set, which may be stored as a number.
func AddMember(ed *store.Edit, m packed.Element) bool {
	if m.IsNum && ed.Value().Encoding == store.Intset {
		return addInt(ed, m.Num)
	}
	var room [packed.IntTextMax]byte
	return Add(ed, m.Bytes(&room))
}

// RemoveMember is Remove for a member taken from another set, which may be stored as a number.
func RemoveMember(ed *store.Edit, m packed.Element) bool {
	var room [packed.IntTextMax]byte
	return Remove(ed, m.Bytes(&room))
}

// fits reports whether a set with the given number of members and size in bytes can be a listpack after one more member
// is added. longest is the greatest member length to check against the limit.
func fits(v store.Value, members, longest, bytes int) bool {
	l := v.Limits.Set
	return members < l.Entries && longest <= l.Value && bytes+longest <= store.PackedBytesMax
}

// longest returns the length of the longest decimal form among the numbers in s.
func longest(s packed.Intset) int {
	n := s.Len()
	if n == 0 {
		return 0
	}
	return max(packed.Digits(s.At(0)), packed.Digits(s.At(n-1)))
}

func addInt(ed *store.Edit, n int64) bool {
	v := ed.Value()
	old := packed.Intset(v.Body)
	at, ok := old.Find(n)
	if ok {
		return false
	}
	was, size := len(old), old.SizeWith(n)
	v = ed.Resize(store.Intset, size)
	packed.Intset(v.Body[:was:size]).Insert(at, n)
	if packed.Intset(v.Body).Len() > intsLimit(v) {
		becomeTable(ed, 0)
	}
	return true
}

// addPacked adds a member to a listpack-encoded set, without checking the encoding's limits.
func addPacked(ed *store.Edit, text []byte) bool {
	s := Set{ed.Value()}
	k, tag := s.block(), block.TagOf(s.v.Hash.Sum64(text))
	if k.Find(tag, text) >= 0 {
		return false
	}
	if k.Dense() && len(text) > block.KeyInlineMax {
		spelled := k.Spelled(nil, &s.v.Hash)
		s.v = ed.Resize(store.Listpack, len(spelled))
		copy(s.v.Body, spelled)
		k = s.block()
	} else if _, isInt := integer.Parse(text); isInt && !k.Special() {
		k.BeginDense()
	}
	var e block.Edit
	k.Append(&e, tag, text, nil, block.NoDeadline)
	v := ed.Resize(store.Listpack, e.Need())
	e.Rebase(v.Body)
	e.Apply(v.Body)
	return true
}

// Remove removes a member and reports whether there was one.
func Remove(ed *store.Edit, text []byte) bool {
	s := Set{ed.Value()}
	switch s.v.Encoding {
	case store.Intset:
		n, ok := integer.Parse(text)
		if !ok {
			return false
		}
		at, ok := s.ints().Find(n)
		if ok {
			removeAt(ed, s, at)
		}
		return ok
	case store.Listpack:
		k := s.block()
		at := k.Find(block.TagOf(s.v.Hash.Sum64(text)), text)
		if at >= 0 {
			removeAt(ed, s, at)
		}
		return at >= 0
	case store.Hashtable:
		t := s.table()
		return t.Delete(t.Hash(text), text)
	}
	return false
}

// removeAt removes the member with index at from an intset or listpack.
func removeAt(ed *store.Edit, s Set, at int) {
	if s.v.Encoding == store.Intset {
		ed.Resize(store.Intset, len(s.ints().Delete(at)))
		return
	}
	var e block.Edit
	k := s.block()
	k.Delete(&e, at)
	need := e.Need()
	if need > 0 {
		e.Apply(s.v.Body)
	}
	ed.Resize(store.Listpack, need)
}

// Clear removes all members, leaving the set as if newly created, with no encoding yet.
func Clear(ed *store.Edit) {
	release(ed.Value())
	ed.Resize(store.Raw, 0)
}

// release frees the memory that the set's body refers to, after emitting the members that running snapshots still need.
func release(v store.Value) {
	v.Finish()
	for (Kind{}).Free(v, 1<<20) {
		continue
	}
}

// Compact converts a set to an intset if all its members are integers and their number is within the limit.
func Compact(ed *store.Edit) {
	s := Set{ed.Value()}
	if s.Ints() {
		return
	}
	var room [intsUsual]int64
	if numbers, ok := s.asInts(room[:0]); ok {
		Clear(ed)
		setInts(ed, numbers)
	}
}

// asInts appends the set's members to numbers, in ascending order. It returns false if they cannot form an intset.
func (s Set) asInts(numbers []int64) (_ []int64, ok bool) {
	if s.Len() > intsLimit(s.v) {
		return nil, false
	}
	for m := range s.Each {
		n, ok := m.Num, m.IsNum
		if !ok {
			n, ok = integer.Parse(m.Text)
		}
		if !ok {
			return nil, false
		}
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	return numbers, true
}

// intsUsual is how many numbers can be collected without a heap allocation: the default of set-max-intset-entries.
const intsUsual = 512

// setInts turns an empty set into an intset of numbers, which must be in ascending order.
func setInts(ed *store.Edit, numbers []int64) {
	packed.WriteIntset(ed.Resize(store.Intset, packed.IntsetSize(numbers)).Body, numbers)
}

// becomePacked converts an intset to the listpack encoding.
func becomePacked(ed *store.Edit) {
	ints := append(packed.Intset(nil), ed.Value().Body...)
	ed.Resize(store.Listpack, 0)
	for i := range ints.Len() {
		var text [packed.IntTextMax]byte
		addPacked(ed, packed.Element{Num: ints.At(i), IsNum: true}.Append(text[:0]))
	}
}

// becomeTable converts a set to a table with capacity for n members.
func becomeTable(ed *store.Edit, n int) {
	s := Set{ed.Value()}
	r := ptable.New(s.v.Arena, block.Keys)
	t := ptable.At(s.v.Arena, &s.v.Hash, r)
	t.Reserve(max(n, s.Len()))
	var room [packed.IntTextMax]byte
	for m := range s.Each {
		text := m.Bytes(&room)
		t.Put(t.Hash(text), text, nil, block.NoDeadline)
	}
	release(s.v)
	binary.LittleEndian.PutUint64(ed.Resize(store.Hashtable, rootBytes).Body, uint64(r))
}
