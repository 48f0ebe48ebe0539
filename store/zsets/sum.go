package zsets

import (
	"math"

	"valkey/store"
	"valkey/store/packed"
)

// Sum implements store.Summable.
func (Kind) Sum(s *store.Sum, e *store.Element) {
	if e.Tag != wholeRun {
		sumMember(s, packed.Element{Text: e.Key}, e.Score)
		return
	}
	for run := e.Value; len(run) > 0; {
		member, size := packed.First(run)
		sumMember(s, member, firstScore(run[size:]))
		run = run[packed.Advance(run, size, 1):]
	}
}

func sumMember(s *store.Sum, member packed.Element, score float64) {
	if isNegativeZero(score) { // Whether it keeps its sign depends on the encoding.
		score = 0
	}
	s.Packed(member)
	s.Number(math.Float64bits(score))
	s.End()
}
