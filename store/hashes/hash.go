// Package hashes is the type hash: fields with values, some of which have a deadline.
//
// A small hash is a tagged block in the value's body, in order of insertion, a big one a packed table whose root the
// body refers to. OBJECT ENCODING does not depend on that: a listpack in Valkey's eyes is always a block here, so that
// clients see its order, and a hashtable is one while it has few fields. A block is dense, with integers in binary,
// until it gets a deadline or a long field or value.
//
// Deadlines are data here: a field whose time has passed is found like any other until somebody removes it. A reader
// starts with hash.go, then change.go; kind.go is what the store asks for.
package hashes

import (
	"encoding/binary"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/mem"
	"valkey/store/ptable"
)

const (
	// NoDeadline is the deadline of a field that has none.
	NoDeadline = block.NoDeadline
	// DeadlineMax is the latest one, in the year 10889: what is given a later one gets this.
	DeadlineMax = block.DeadlineMax
)

// rootBytes is the length of a body that refers to a table. No block is as short as that.
const rootBytes = 5

// Hash is a view of a value, good until its next change, as is every slice taken from it.
type Hash struct{ store.Value }

// Of returns the view of a value.
func Of(v store.Value) Hash { return Hash{v} }

// table returns the table of a big hash.
func (h *Hash) table() (t ptable.Table, ok bool) {
	if len(h.Body) != rootBytes {
		return t, false
	}
	t = ptable.At(h.Arena, &h.Hash, h.root())
	if c, ok := h.Cuts.(*cuts); ok {
		t.Cuts = &c.Cuts
	}
	return t, true
}

func (h *Hash) root() mem.Ref {
	return mem.Ref(binary.LittleEndian.Uint32(h.Body)) | mem.Ref(h.Body[4])<<32
}

func (h *Hash) setRoot(r mem.Ref) {
	binary.LittleEndian.PutUint32(h.Body, uint32(r))
	h.Body[4] = byte(r >> 32)
}

// block returns the block of a small hash.
func (h *Hash) block() block.Block { return block.At(h.Arena, h.Body, block.Pairs) }

// Dense returns the block of a hash, if it is a dense one. A cursor reads that without allocating, unlike Each.
func (h Hash) Dense() (k block.Block, ok bool) {
	if len(h.Body) <= rootBytes {
		return k, false
	}
	k = h.block()
	return k, k.Dense()
}

// Lasting returns the block of a hash, if it is one and no field has a deadline.
func (h Hash) Lasting() (k block.Block, ok bool) {
	if len(h.Body) <= rootBytes {
		return k, false
	}
	k = h.block()
	return k, !k.Volatile()
}

// Len returns how many fields there are.
func (h Hash) Len() int {
	if t, ok := h.table(); ok {
		return t.Len()
	}
	k := h.block()
	return k.Len()
}

// Field is a field that was found.
type Field struct {
	Value    []byte
	Deadline int64 // in milliseconds, or NoDeadline
}

// Past reports whether the field's time has passed.
func (f *Field) Past(now int64) bool { return f.Deadline != NoDeadline && f.Deadline < now }

// Find returns a field, if there is one of that name. A value that is stored as a number is written to room.
func (h Hash) Find(name []byte, room *block.Digits) (f Field, ok bool) {
	hash := h.Hash.Sum64(name)
	if t, big := h.table(); big {
		it, ok := t.Find(hash, name)
		if !ok {
			return f, false
		}
		return Field{it.Value(), it.Deadline()}, true
	}
	k := h.block()
	i := k.Find(block.TagOf(hash), name)
	if i < 0 {
		return f, false
	}
	return Field{k.ValueIn(i, room), k.Deadline(i)}, true
}

// Each yields all fields, those of a small hash in order of insertion. Unless the hash is Volatile, a field is good
// only until yield returns.
func (h Hash) Each(yield func(block.Element) bool) {
	t, big := h.table()
	if !big {
		k := h.block()
		k.Each(yield)
		return
	}
	for _, k := range t.Each {
		for e := range k.Each {
			if !yield(e) {
				return
			}
		}
	}
}

// Scan emits some fields from a cursor on and returns the cursor that continues, 0 at the end: all of a small
// hash, a bucket of a big one. A field that is there from the first call to the last is emitted at least once,
// whatever is written between them.
func (h Hash) Scan(cursor uint64, emit func(block.Block)) (next uint64) {
	if t, big := h.table(); big {
		return t.Scan(cursor, emit)
	}
	if k := h.block(); k.Len() > 0 {
		emit(k)
	}
	return 0
}

// Random returns a field, each with the same probability; there must be one. rng is a random number.
// What is stored as a number is written to room.
func (h Hash) Random(rng uint64, room *[2]block.Digits) (e block.Element) {
	if t, big := h.table(); big {
		it := t.Random(rng)
		e.Key, e.Value, e.Deadline = it.Element(it.Index)
		return e
	}
	k := h.block()
	e.Index = int(rng % uint64(k.Len()))
	e.Key, e.Value, e.Deadline = k.ElementIn(e.Index, room)
	return e
}

// Earliest returns the earliest deadline of all fields, rounded down to a second in a big hash, or NoDeadline.
func (h Hash) Earliest() int64 {
	if t, big := h.table(); big {
		return t.Earliest()
	}
	k := h.block()
	return k.Earliest()
}

// Survivor returns the deadline of some field whose time has not passed, so the hash has a field at least until then.
// It reports false if there is none.
func (h Hash) Survivor(now int64) (deadline int64, ok bool) {
	if !h.Volatile() {
		return NoDeadline, true
	}
	for e := range h.Each {
		if f := (Field{Deadline: e.Deadline}); !f.Past(now) {
			return e.Deadline, true
		}
	}
	return NoDeadline, false
}

// Volatile reports whether any field has a deadline.
func (h Hash) Volatile() bool {
	if t, big := h.table(); big {
		return t.Volatile()
	}
	k := h.block()
	return k.Volatile()
}
