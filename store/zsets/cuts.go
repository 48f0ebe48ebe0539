package zsets

import (
	"valkey/store"
	"valkey/store/mem"
	"valkey/store/tree"
)

// cuts tracks the running snapshots ([store.Cut]) that are reading the tree of a big sorted set.
type cuts struct{ tree.Cuts }

// Follow returns the tracker that lets snapshots emit v in pieces while it changes, or nil for a small sorted set,
// which is emitted whole. It implements store.Piecewise.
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
