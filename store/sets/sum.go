package sets

import (
	"valkey/store"
	"valkey/store/packed"
)

// Sum implements store.Summable.
func (Kind) Sum(s *store.Sum, e *store.Element) {
	add := func(member packed.Element) {
		s.Packed(member)
		s.End()
	}
	switch e.Tag {
	case wholeIntset:
		packed.WalkIntset(e.Value, add)
	case wholeListpack:
		packed.WalkListpack(e.Value, add)
	default:
		add(packed.Element{Text: e.Key})
	}
}
