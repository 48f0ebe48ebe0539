package zsets

import (
	"valkey/store"
	"valkey/store/mem"
	"valkey/store/tree"
)

// cuts tracks the snapshot cuts that are walking the tree of a big sorted set.
type cuts struct{ tree.Cuts }

// Follow implements store.Piecewise. It returns nil for a small set, which is emitted whole.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if !(Set{v}).big() {
		return nil
	}
	a, member := v.Arena, new(store.Element)
	return &cuts{tree.Cuts{Save: func(cut int, r mem.Ref) {
		member.Key, member.Score = tree.Member(a, r), tree.Score(a, r)
		save(cut, member)
	}}}
}

func (c *cuts) Walk(v store.Value, cut, n int) (more bool) {
	t := Set{v}.order()
	return t.Walk(cut, n)
}
