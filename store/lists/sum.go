package lists

import (
	"valkey/store"
	"valkey/store/packed"
)

// Sum implements store.Summable.
func (Kind) Sum(s *store.Sum, e *store.Element) {
	if e.Tag != tagRun {
		s.Text(e.Key)
		return
	}
	packed.Each(e.Key, int(e.Num), func(p packed.Element) bool {
		s.Packed(p)
		return true
	})
}
