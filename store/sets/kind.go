package sets

import (
	"encoding/binary"
	"errors"
	"math"

	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/mem"
	"valkey/store/packed"
)

// Kind is the store.Kind of sets.
type Kind struct{}

// Type is store.Set.
func (Kind) Type() store.Type { return store.Set }

// DropsEmpty is true.
func (Kind) DropsEmpty() bool { return true }

// Len counts the members.
func (Kind) Len(v store.Value) int { return Set{v}.Len() }

// Outside returns the arena bytes of a table, or of a listpack's long members, which are stored outside its block.
func (Kind) Outside(v store.Value) int {
	switch s := (Set{v}); v.Encoding {
	case store.Listpack:
		k := s.block()
		return k.OuterBytes()
	case store.Hashtable:
		t := s.table()
		return t.Bytes()
	}
	return 0
}

// Fetch prefetches a table's bucket for hash or, if found is set, the block that the bucket refers to.
func (Kind) Fetch(v store.Value, hash uint64, found bool) {
	if v.Encoding == store.Hashtable {
		t := Set{v}.table()
		t.Prefetch(hash, found)
	}
}

// Free frees a table incrementally, and a small set at once.
func (Kind) Free(v store.Value, n int) (more bool) {
	switch s := (Set{v}); v.Encoding {
	case store.Listpack:
		k := s.block()
		k.FreeOuter()
	case store.Hashtable:
		t := s.table()
		return t.Drain(n)
	}
	return false
}

// Copy duplicates the memory that v refers to: a large set's hash table, or a small set's long members.
func (Kind) Copy(v store.Value) {
	switch s := (Set{v}); v.Encoding {
	case store.Listpack:
		k := s.block()
		k.Clone()
	case store.Hashtable:
		t := s.table()
		setRoot(v, t.Clone())
	}
}

func setRoot(v store.Value, r mem.Ref) { binary.LittleEndian.PutUint64(v.Body, uint64(r)) }

// Compact moves the blocks of a table, and long members.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	switch s := (Set{v}); v.Encoding {
	case store.Listpack:
		k := s.block()
		k.MoveOuter()
	case store.Hashtable:
		t := s.table()
		return t.Compact(at, n)
	}
	return 0
}

// Walk emits members in the order of a scan.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	for total := int32(min(Set{v}.Len(), math.MaxInt32)); ; {
		at = Set{v}.Scan(at, func(member []byte) {
			n--
			each(store.Element{Key: member, Total: total})
		})
		if at == 0 || n <= 0 {
			return at
		}
	}
}

// WalkNodes is like Walk, but meant for copying a value: it emits whole buckets if the set is a hash table.
func (k Kind) WalkNodes(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	if v.Encoding != store.Hashtable {
		return k.Walk(v, at, n, each)
	}
	t := Set{v}.table()
	return t.Buckets(at, n, func(memory []byte) { each(store.Element{Tag: wholeBucket, Value: memory}) })
}

// Digest mixes in the members regardless of their order.
func (Kind) Digest(v store.Value, d *store.Digest) {
	var room []byte
	for m := range (Set{v}).Each {
		room = m.Append(room[:0])
		d.Xor(room)
	}
}

// Commands emits one SADD for the batch.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	argv := make([][]byte, 0, 2+len(batch))
	argv = append(argv, []byte("SADD"), key)
	add := func(e store.Element) error {
		argv = append(argv, e.Key)
		return nil
	}
	for _, e := range batch {
		if e.Tag == wholeIntset || e.Tag == wholeListpack {
			_ = unpack(e, add)
		} else {
			_ = add(e)
		}
	}
	emit(argv...)
}

// Check verifies a set of any encoding.
func (Kind) Check(v store.Value) error {
	switch s := (Set{v}); v.Encoding {
	case store.Listpack:
		k := s.block()
		for m := range s.Each {
			if _, isInt := integer.Parse(m.Text); isInt && !k.Special() {
				return errors.New("sets: a plain block has an integer as text")
			}
		}
		return k.Check(v.Hash.Sum64)
	case store.Hashtable:
		t := s.table()
		return t.Check()
	case store.Intset:
		if len(v.Body) > 0 {
			if why := packed.CheckIntset(s.ints().ForFile(new([]byte))); why != "" {
				return errors.New("sets: " + why)
			}
		}
	}
	return nil
}
