package sets

import (
	"valkey/store"
	"valkey/store/block"
	"valkey/store/ptable"
)

// cuts tracks the snapshot cuts that are walking the table of a set.
type cuts struct{ ptable.Cuts }

// Follow implements store.Piecewise, so that snapshots can emit a large set piece by piece. It returns nil for a set
// that is not a hash table, which is emitted whole.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if v.Encoding != store.Hashtable {
		return nil
	}
	var member store.Element
	return &cuts{ptable.Cuts{Save: func(cut int, b block.Block) {
		for member.Key = range b.Keys {
			save(cut, &member)
		}
	}}}
}

func (c *cuts) Walk(v store.Value, cut, n int) (more bool) {
	t := Set{v}.table()
	return t.Walk(cut, n)
}
