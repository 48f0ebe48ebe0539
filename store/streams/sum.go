package streams

import (
	"valkey/store"
	"valkey/store/packed"
)

// Sum implements store.Summable. Groups do not count, since a replay gives them other times.
func (Kind) Sum(s *store.Sum, e *store.Element) {
	if e.Tag != tagNode {
		return
	}
	eachEntry(readID(e.Key), packed.Run(e.Value), func(id ID, pairs [][]byte) {
		s.Number(id.Ms)
		s.Number(id.Seq)
		for _, text := range pairs {
			s.Text(text)
		}
		s.End()
	})
}
