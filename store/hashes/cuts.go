package hashes

import (
	"valkey/store"
	"valkey/store/block"
	"valkey/store/ptable"
)

// cuts tracks the snapshot cuts that are walking the table of a big hash.
type cuts struct{ ptable.Cuts }

// Follow implements store.Piecewise. It returns nil for a single-block hash, which is emitted whole.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	h := Of(v)
	if _, big := h.table(); !big {
		return nil
	}
	var field store.Element
	return &cuts{ptable.Cuts{Save: func(cut int, b block.Block) {
		for e := range b.Each {
			field.Key = e.Key
			field.Value = e.Value
			field.Num = max(e.Deadline, 0)
			save(cut, &field)
		}
	}}}
}

func (c *cuts) Walk(v store.Value, cut, n int) (more bool) {
	h := Of(v)
	t, _ := h.table()
	return t.Walk(cut, n)
}
