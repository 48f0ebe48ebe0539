package zsets

import (
	"valkey/store/packed"
	"valkey/store/tree"
)

// A range of texts has a meaning only where all scores are equal. With mixed scores the members are not sorted by text,
// and the result is whatever the search meets. The searches here meet what Valkey's do: exactly in a small set, and in
// a big one wherever the random levels of Valkey's skip list have no say.

// MixedScores reports whether the set has more than one score.
func (s Set) MixedScores() bool {
	if s.Len() < 2 {
		return false
	}
	if s.big() {
		t := s.order()
		first, last := t.Ends()
		return tree.Score(s.Arena, first) != tree.Score(s.Arena, last)
	}
	run := s.run()
	return firstScore(run[packed.Size(run):]) != firstScore(run[packed.Retreat(run, 1):])
}

// LexRanks returns the ranks of a page of a range; to is not in it.
func (s Set) LexRanks(r *Range, p Page) (from, to int) {
	if !s.MixedScores() {
		return s.Ranks(r, p)
	}
	if p.Offset >= s.Len() || !s.endsOverlap(r) {
		return 0, 0
	}
	var start int
	switch {
	case !p.Down:
		start = s.firstAfter(&r.Min)
	case s.big():
		start = s.firstAfter(&r.Max) - 1
	default:
		start = s.Len() - 1 - s.streak(s.Len()-1, true, s.Len(), &r.Max, false)
	}
	// A small set checks where the range starts, even if the page skips that member.
	if !s.big() && s.within(r, start, p.Down, 1) == 0 {
		return 0, 0
	}
	if p.Down {
		to = max(start-p.Offset+1, 0)
		return to - s.within(r, to-1, true, p.Count), to
	}
	from = min(start+p.Offset, s.Len())
	return from, from + s.within(r, from, false, p.Count)
}

// LexCount returns how many members a range has.
func (s Set) LexCount(r *Range) int {
	if !s.big() || !s.MixedScores() {
		from, to := s.LexRanks(r, All)
		return to - from
	}
	first, firstEnd := s.LexRanks(r, Page{Count: 1})
	if first == firstEnd {
		return 0
	}
	if last, lastEnd := s.LexRanks(r, Page{Count: 1, Down: true}); last < lastEnd {
		return max(lastEnd-first, 0)
	}
	return s.Len() - first
}

// LexRanksToRemove returns the ranks that the removal of a range takes. In a big set it ignores the set's ends.
func (s Set) LexRanksToRemove(r *Range) (from, to int) {
	if !s.big() || !s.MixedScores() {
		return s.LexRanks(r, All)
	}
	from = s.firstAfter(&r.Min)
	return from, from + s.within(r, from, false, s.Len())
}

// endsOverlap reports whether the range can hold anything, the last member reaches its minimum and the first does not
// pass its maximum.
func (s Set) endsOverlap(r *Range) bool {
	return r.Min.Precedes(&r.Max) && s.within(r, s.Len()-1, true, 1) == 1 && s.within(r, 0, false, 1) == 1
}

// scanMax is how many members of a big set are searched one by one rather than by bisection.
const scanMax = 32

// firstAfter returns the rank of a member that lies after a bound while the one before does not. It bisects by rank,
// so that the result depends on the members alone and not on the shape of the tree.
func (s Set) firstAfter(b *tree.Bound) int {
	low, high := 0, s.Len()
	for s.big() && high-low > scanMax {
		if middle := (low + high) / 2; s.streak(middle, false, 1, b, true) == 1 {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low + s.streak(low, false, high-low, b, true)
}

// within counts up to limit members from a rank on, until one passes the far end of the range.
func (s Set) within(r *Range, rank int, down bool, limit int) int {
	if down {
		return s.streak(rank, true, limit, &r.Min, false)
	}
	return s.streak(rank, false, limit, &r.Max, true)
}

// streak counts up to limit members from a rank on that all lie before a bound, or all after it.
func (s Set) streak(rank int, down bool, limit int, b *tree.Bound, before bool) (n int) {
	var c Cursor
	for c.Seek(s, rank, down); n < limit && c.Next() && b.Behind(0, c.Member()) == before; {
		n++
	}
	return n
}
