package hashes

import (
	"cmp"
	"errors"
	"math"
	"strconv"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
)

// Kind is the store.Kind of hashes. An Element is a field: Key is its name, Value its value, and Num its deadline or 0.
type Kind struct{}

var errTwice = errors.New("a field that is there twice")

// Element tags. The first two decide the encoding of a loaded hash, as in Valkey: fields from a listpack or ziplist
// (tagPacked) stay in a listpack however long they are, and those from a form with deadlines (tagTable) make a
// hashtable.
const (
	tagPacked = 1 + iota
	tagTable
	tagWhole  // all fields of a small hash: Value is a plain listpack
	tagBucket // Value is a bucket of a table: see WalkNodes
)

// Type is store.Hash.
func (Kind) Type() store.Type { return store.Hash }

// DropsEmpty is true: a hash without fields is deleted.
func (Kind) DropsEmpty() bool { return true }

// Len returns how many fields there are.
func (Kind) Len(v store.Value) int { return Of(v).Len() }

// Outside returns the arena bytes of the table, or of a small hash's long fields and values.
func (Kind) Outside(v store.Value) int {
	h := Of(v)
	if t, big := h.table(); big {
		return t.Bytes()
	}
	k := h.block()
	return k.OuterBytes()
}

// Fetch prefetches a table's bucket for hash or, if found is set, the block that the bucket refers to.
func (Kind) Fetch(v store.Value, hash uint64, found bool) {
	if t, big := (&Hash{v}).table(); big {
		t.Prefetch(hash, found)
	}
}

// Free frees a table incrementally, and a small hash at once.
func (Kind) Free(v store.Value, n int) (more bool) {
	h := Of(v)
	if t, big := h.table(); big {
		return t.Drain(n)
	}
	k := h.block()
	k.FreeOuter()
	return false
}

// Copy duplicates the table, or a small hash's long fields and values.
func (Kind) Copy(v store.Value) {
	h := Of(v)
	if t, big := h.table(); big {
		h.setRoot(t.Clone())
		return
	}
	k := h.block()
	k.Clone()
}

// Walk emits the fields of a table in scan order, and those of a small hash in insertion order.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) (next uint64) {
	h := Of(v)
	t, big := h.table()
	if !big {
		k := h.block()
		last := min(int(at)+n, k.Len())
		k.Range(int(at), last, func(e block.Element) bool {
			each(element(e))
			return true
		})
		return uint64(last % max(k.Len(), 1))
	}
	for total := announced(t.Len()).Total; ; {
		at = t.Scan(at, func(k block.Block) {
			n -= k.Len()
			for e := range k.Each {
				field := element(e)
				field.Total = total
				each(field)
			}
		})
		n--
		if n <= 0 || at == 0 {
			return at
		}
	}
}

// WalkNodes is Walk for copying a value: it emits whole buckets if the hash is a table without deadlines.
func (k Kind) WalkNodes(v store.Value, at uint64, n int, each func(store.Element)) (next uint64) {
	t, big := (&Hash{v}).table()
	if !big || t.Volatile() {
		return k.Walk(v, at, n, each)
	}
	return t.Buckets(at, n, func(memory []byte) { each(store.Element{Tag: tagBucket, Value: memory}) })
}

func element(e block.Element) store.Element {
	return store.Element{Key: e.Key, Value: e.Value, Num: max(e.Deadline, 0)}
}

// Add adds a field, or all fields of a small hash.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	switch e.Tag {
	case tagWhole:
		return addWhole(ed, e)
	case tagBucket:
		addBucket(ed, e.Value)
		return nil
	}
	h := Of(ed.Value())
	limits := h.Limits.Hash
	switch e.Tag {
	case tagPacked:
		limits.Value = math.MaxInt
	case tagTable:
		limits.Entries = 0
	}
	ed.Batch(int(e.Total))
	if h.Encoding == store.Raw && int(e.Total) > max(limits.Entries, blockFields) {
		become(ed, &h, int(e.Total))
	}
	if set(ed, &h, e.Key, e.Value, deadlineOf(&e), limits) != Missing {
		return errTwice
	}
	return nil
}

// Fill implements store.Filler.
func (Kind) Fill(ed *store.Edit, fields []store.Element) (done bool, err error) {
	t, big := (&Hash{ed.Value()}).table()
	if !big || fields[0].Tag > tagTable {
		return false, nil
	}
	added := t.PutAll(len(fields), func(i int) ([]byte, []byte, int64) {
		return fields[i].Key, fields[i].Value, storable(deadlineOf(&fields[i]))
	})
	if added < len(fields) {
		return true, errTwice
	}
	return true, nil
}

func deadlineOf(field *store.Element) int64 { return cmp.Or(field.Num, NoDeadline) }

func addBucket(ed *store.Edit, memory []byte) {
	h := Of(ed.Value())
	t, big := h.table()
	if !big {
		t = become(ed, &h, 0)
	}
	t.Adopt(memory)
}

// addWhole builds a new hash from a tagWhole element: in one step if it is within the listpack limit, and otherwise
// field by field.
func addWhole(ed *store.Edit, whole store.Element) error {
	if v, n := ed.Value(), int(whole.Total); n <= v.Limits.Hash.Entries {
		v.Scratch = block.DenseFromRun(v.Scratch, &v.Hash, packed.Run(whole.Value), n)
		copy(ed.Resize(store.Listpack, len(v.Scratch)).Body, v.Scratch)
		return nil
	}
	for _, field := range unpack(whole) {
		if err := (Kind{}).Add(ed, field); err != nil {
			return err
		}
	}
	return nil
}

// Digest mixes in the fields regardless of their order, and skips expired ones.
func (Kind) Digest(v store.Value, d *store.Digest) {
	for e := range Of(v).Each {
		if f := (Field{Deadline: e.Deadline}); f.Past(v.Now) {
			continue
		}
		var one store.Digest
		one.Mix(e.Key)
		one.Mix(e.Value)
		d.XorDigest(&one)
	}
}

var (
	wordHMSet, wordHSetEx = []byte("HMSET"), []byte("HSETEX")
	wordPXAt, wordFields  = []byte("PXAT"), []byte("FIELDS")
	wordOne               = []byte("1")
)

// Commands emits an HSETEX for each field with a deadline, then one HMSET for the other fields.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	if batch[0].Tag == tagWhole {
		batch = unpack(batch[0])
	}
	argv := [][]byte{wordHMSet, key}
	for _, e := range batch {
		if e.Num == 0 {
			argv = append(argv, e.Key, e.Value)
			continue
		}
		emit(wordHSetEx, key, wordPXAt, strconv.AppendInt(nil, e.Num, 10), wordFields, wordOne, e.Key, e.Value)
	}
	if len(argv) > 2 {
		emit(argv...)
	}
}

// Compact moves the blocks of a table, and long fields and values.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	h := Of(v)
	if t, big := h.table(); big {
		return t.Compact(at, n)
	}
	k := h.block()
	k.MoveOuter()
	return 0
}

// Check verifies the table or the block.
func (Kind) Check(v store.Value) error {
	h := Of(v)
	if t, big := h.table(); big {
		return t.Check()
	}
	k := h.block()
	if len(h.Body) > 0 && k.Size() != len(h.Body) {
		return errors.New("hashes: a block that does not fill its body")
	}
	return k.Check(h.Hash.Sum64)
}
