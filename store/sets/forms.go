package sets

import (
	"errors"
	"math"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
)

// The RDB type bytes of sets.
const (
	codeMembers  = 2  // members one by one
	codeIntset   = 11 // an intset: the numbers, in one of three widths
	codeListpack = 20
)

// The tags of elements that are read.
const (
	// fromListpack marks a member that was read from a listpack. Such a set stays a listpack as long as its number of
	// members permits, however long they are.
	fromListpack = 1 + iota
	// wholeIntset and wholeListpack mark an element whose Value is an entire small set, as stored in the file.
	wholeIntset
	wholeListpack
	// wholeBucket marks an element whose Value is one bucket of a table; see WalkNodes.
	wholeBucket
)

var errTwice = errors.New("a set has a member twice")

var forms = []store.Form{
	{Code: codeMembers, Write: writeMembers, Read: readMembers, Flat: true, Head: writeCount, Part: writeMember},
	{Code: codeIntset, Write: writeIntset, Read: readIntset},
	{Code: codeListpack, Write: writeListpack, Read: readListpack},
}

// Forms are the three forms of a set.
func (Kind) Forms() []store.Form { return forms }

// Form returns the form that matches the encoding. Only old RDB versions, which are never written, lack set listpacks.
func (Kind) Form(v store.Value, _ int) store.Form {
	switch v.Encoding {
	case store.Intset:
		return forms[1]
	case store.Listpack:
		return forms[2]
	}
	return forms[0]
}

func writeMembers(w store.PartWriter, v store.Value) {
	writeCount(w, v)
	for m := range (Set{v}).Each {
		w.Text(m.Text)
	}
}

func writeCount(w store.PartWriter, v store.Value) { w.Count(Set{v}.Len()) }

func writeMember(w store.PartWriter, e *store.Element) { w.Text(e.Key) }

func writeIntset(w store.PartWriter, v store.Value) { w.Text(Set{v}.ints().ForFile(&v.Scratch)) }

func writeListpack(w store.PartWriter, v store.Value) {
	run := v.Scratch[:0]
	for m := range (Set{v}).Each {
		if m.IsNum {
			run = packed.AppendInt(run, m.Num)
		} else {
			run = packed.Append(run, m.Text)
		}
	}
	w.Listpack(run, Set{v}.Len())
	v.Scratch = run
}

func readMembers(r store.PartReader, add func(store.Element) error) error {
	n, err := r.Count()
	for left := n; left > 0 && err == nil; left-- {
		var text []byte
		if text, err = r.Text(); err == nil {
			err = add(store.Element{Key: text, Total: int32(min(n, math.MaxInt32))})
		}
	}
	return err
}

func readIntset(r store.PartReader, add func(store.Element) error) error {
	blob, err := r.Text()
	if err != nil {
		return err
	}
	if why := packed.CheckIntset(blob); why != "" {
		return r.Corrupt(why)
	}
	n := packed.Intset(blob).Len()
	whole := store.Element{Tag: wholeIntset, Total: int32(min(n, math.MaxInt32)), Value: blob}
	if n == 0 || n > packed.PlainKeysMax {
		return unpack(whole, add)
	}
	return add(whole)
}

func readListpack(r store.PartReader, add func(store.Element) error) error {
	blob, err := r.Text()
	if err != nil {
		return err
	}
	n, plain := packed.Plain(blob, 1, block.KeyInlineMax, 0)
	whole := store.Element{Tag: wholeListpack, Total: int32(min(n, math.MaxInt32)), Value: blob}
	if plain {
		return add(whole)
	}
	if _, why := packed.CheckListpack(blob); why != "" {
		return r.Corrupt(why)
	}
	return unpack(whole, add)
}

// unpack calls add for each member of a wholeIntset or wholeListpack element.
func unpack(whole store.Element, add func(store.Element) error) (err error) {
	walk, member := packed.WalkIntset, store.Element{Total: whole.Total}
	if whole.Tag == wholeListpack {
		walk, member.Tag = packed.WalkListpack, fromListpack
	}
	walk(whole.Value, func(m packed.Element) {
		member.Key = m.Text
		if m.IsNum {
			member.Key = m.Append(nil)
		}
		if err == nil {
			err = add(member)
		}
	})
	return err
}

// Add adds an element from a file or a walk: one member, one bucket, or an entire small set.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	if e.Tag == wholeIntset || e.Tag == wholeListpack {
		return addWhole(ed, e)
	}
	v := ed.Value()
	if e.Tag == wholeBucket {
		if v.Encoding == store.Raw {
			becomeTable(ed, 0)
		}
		t := Set{ed.Value()}.table()
		t.Adopt(e.Value)
		return nil
	}
	if v.Encoding == store.Raw {
		switch n := int(e.Total); {
		case e.Tag == fromListpack && n <= v.Limits.Set.Entries:
			ed.Resize(store.Listpack, 0)
		case e.Tag == fromListpack, n > intsLimit(v):
			becomeTable(ed, n)
		}
		v = ed.Value()
	}
	added := false
	if e.Tag == fromListpack && v.Encoding == store.Listpack {
		added = addPacked(ed, e.Key)
	} else {
		added = Add(ed, e.Key)
	}
	if !added {
		return errTwice
	}
	return nil
}

// Fill implements store.Filler.
func (Kind) Fill(ed *store.Edit, members []store.Element) (done bool, err error) {
	s := Set{ed.Value()}
	if s.v.Encoding != store.Hashtable || members[0].Tag > fromListpack {
		return false, nil
	}
	if putAll(s, len(members), func(i int) []byte { return members[i].Key }) < len(members) {
		return true, errTwice
	}
	return true, nil
}

// addWhole builds a new set from an element that holds all members: in one step if they are within the limit of their
// encoding, and otherwise one by one.
func addWhole(ed *store.Edit, whole store.Element) error {
	switch v, n := ed.Value(), int(whole.Total); {
	case whole.Tag == wholeIntset && n <= intsLimit(v):
		ints := packed.Intset(whole.Value)
		ints.CopyTo(ed.Resize(store.Intset, ints.NarrowSize()).Body)
	case whole.Tag == wholeListpack && n <= v.Limits.Set.Entries:
		v.Scratch = block.MembersFromRun(v.Scratch, &v.Hash, packed.Run(whole.Value), n)
		copy(ed.Resize(store.Listpack, len(v.Scratch)).Body, v.Scratch)
	default:
		return unpack(whole, func(member store.Element) error { return Kind{}.Add(ed, member) })
	}
	return nil
}
