package zsets

import (
	"valkey/store/packed"
	"valkey/store/tree"
)

// A lexicographic range is meaningful only if all scores are equal. With mixed scores the members are not sorted by
// name, and the result depends on how the search proceeds. The searches here reproduce Valkey's results: exactly for a
// small set, and for a big one wherever they do not depend on the random levels of Valkey's skip list.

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

// LexRanks returns the ranks [from, to) of the page p of a lexicographic range.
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
	// In a small set, the first member of the range is checked against the far bound even if the page skips it.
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

// LexRanksToRemove returns the ranks [from, to) that removing a lexicographic range deletes. Unlike LexRanks, it skips
// the endsOverlap check for a big set.
func (s Set) LexRanksToRemove(r *Range) (from, to int) {
	if !s.big() || !s.MixedScores() {
		return s.LexRanks(r, All)
	}
	from = s.firstAfter(&r.Min)
	return from, from + s.within(r, from, false, s.Len())
}

// endsOverlap reports whether the range is non-empty, the last member reaches its minimum, and the first member does
// not exceed its maximum.
func (s Set) endsOverlap(r *Range) bool {
	return r.Min.Precedes(&r.Max) && s.within(r, s.Len()-1, true, 1) == 1 && s.within(r, 0, false, 1) == 1
}

// scanMax is how many members of a big set are searched one by one rather than by bisection.
const scanMax = 32

// firstAfter returns the rank of a member that lies after b while its predecessor does not. It bisects by rank, so that
// the result depends only on the members and not on the shape of the tree.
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

// within counts up to limit consecutive members starting at rank, stopping at one that is past the far end of the
// range.
func (s Set) within(r *Range, rank int, down bool, limit int) int {
	if down {
		return s.streak(rank, true, limit, &r.Min, false)
	}
	return s.streak(rank, false, limit, &r.Max, true)
}

// streak counts up to limit consecutive members, starting at rank, that lie before b (or after b, if before is false).
func (s Set) streak(rank int, down bool, limit int, b *tree.Bound, before bool) (n int) {
	var c Cursor
	for c.Seek(s, rank, down); n < limit && c.Next() && b.Behind(0, c.Member()) == before; {
		n++
	}
	return n
}
