package numeric

import (
	"encoding/binary"
	"math"
	"slices"

	"valkey/store/mem"
	"valkey/store/tree"
)

// further indexes each document's numbers after the first, which come from JSON arrays. It takes no memory until a
// document has such numbers.
type further struct {
	// order is a tree with the same layout as Index.order. It is 0 until the first number is added.
	order mem.Ref
	// values maps a document id to an entry, in no tree, that holds the document's further numbers.
	// It has 0 for a document without any.
	values []mem.Ref
}

func (f *further) add(a *mem.Arena, doc uint32, numbers []float64) {
	if len(numbers) == 0 {
		return
	}
	if f.order == 0 {
		f.order = tree.New(a)
	}
	t, member := tree.At(a, f.order), binary.BigEndian.AppendUint32(nil, doc)
	encoded := make([]byte, 0, 8*len(numbers))
	for _, v := range numbers {
		if t.Find(v, member) == 0 {
			t.Insert(tree.NewEntry(a, v, member))
			encoded = binary.LittleEndian.AppendUint64(encoded, math.Float64bits(v))
		}
	}
	for int(doc) >= len(f.values) {
		f.values = append(f.values, 0)
	}
	f.values[doc] = tree.NewEntry(a, 0, encoded)
}

func (f *further) remove(a *mem.Arena, doc uint32) {
	if int(doc) >= len(f.values) || f.values[doc] == 0 {
		return
	}
	t, member := tree.At(a, f.order), binary.BigEndian.AppendUint32(nil, doc)
	for encoded := range slices.Chunk(tree.Member(a, f.values[doc]), 8) {
		r := t.Find(math.Float64frombits(binary.LittleEndian.Uint64(encoded)), member)
		t.Remove(r)
		tree.FreeEntry(a, r)
	}
	tree.FreeEntry(a, f.values[doc])
	f.values[doc] = 0
}
