package zsets

import (
	"valkey/store/packed"
	"valkey/store/tree"
)

// Range is the members between two bounds.
type Range struct{ Min, Max tree.Bound }

// Page selects a part of a range: Offset members are skipped from its low end, or from its high end if Down is set.
type Page struct {
	Offset, Count int // neither is negative
	Down          bool
}

// Of returns the ranks that the page selects among the ranks from up to to.
func (p Page) Of(from, to int) (int, int) {
	if p.Offset >= to-from {
		return from, from
	}
	count := min(p.Count, to-from-p.Offset)
	if p.Down {
		return to - p.Offset - count, to - p.Offset
	}
	return from + p.Offset, from + p.Offset + count
}

// Ranks returns the ranks of a range of scores, or of texts where all scores are equal; to is not in it.
func (s Set) Ranks(r *Range) (from, to int) {
	if s.big() {
		t := s.order()
		from = t.Rank(r.Min)
		return from, max(from, t.Rank(r.Max))
	}
	from, at := s.seek(&r.Min, 0, 0)
	if s.endsBefore(&r.Max) {
		return from, s.Len()
	}
	to, _ = s.seek(&r.Max, from, at)
	return from, to
}

// seek returns how many members of a small set are before a bound, and the bytes that they take. It starts at a member
// whose rank and offset are known. Skipping a member costs far less than parsing a fractional score, so it probes in
// strides that shrink.
func (s Set) seek(b *tree.Bound, rank, at int) (int, int) {
	run, end := s.run(), s.Len()
	var room [packed.IntTextMax]byte
	for stride := seekStride; stride > 0; stride /= 4 {
		for rank+stride <= end {
			probe := packed.Advance(run, at, 2*(stride-1))
			member, size := packed.First(run[probe:])
			score, more := packed.First(run[probe+size:])
			if !b.Behind(scoreOf(score), member.Bytes(&room)) {
				end = rank + stride - 1
				break
			}
			rank, at = rank+stride, probe+size+more
		}
	}
	return rank, at
}

// seekStride is the first stride of seek, a power of four.
const seekStride = 16
