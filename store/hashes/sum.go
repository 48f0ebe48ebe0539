package hashes

import (
	"valkey/store"
	"valkey/store/packed"
)

// Sum implements store.Summable. Expired fields do not count.
func (Kind) Sum(s *store.Sum, e *store.Element) {
	if e.Tag != tagWhole {
		if f := (Field{Deadline: deadlineOf(e)}); !f.Past(s.Now) {
			sumField(s, packed.Element{Text: e.Key}, packed.Element{Text: e.Value}, f.Deadline)
		}
		return
	}
	for run := packed.Run(e.Value); len(run) > 0; {
		name, size := packed.First(run)
		value, more := packed.First(run[size:])
		sumField(s, name, value, NoDeadline)
		run = run[size+more:]
	}
}

func sumField(s *store.Sum, name, value packed.Element, deadline int64) {
	s.Packed(name)
	s.Packed(value)
	s.Number(uint64(deadline))
	s.End()
}
