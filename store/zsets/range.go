package zsets

import (
	"math"

	"valkey/store/packed"
	"valkey/store/tree"
)

// Range is the members between two bounds.
type Range struct{ Min, Max tree.Bound }

// ParseMemberBound parses a lexicographic bound: "[member" (inclusive), "(member" (exclusive), "-" (before all) or "+"
// (after all). upper says that it is the range's maximum. The bound points into arg.
func ParseMemberBound(arg []byte, upper bool) (b tree.Bound, ok bool) {
	if len(arg) == 0 {
		return b, false
	}
	switch alone := len(arg) == 1 || arg[1] == 0; {
	case arg[0] == '[':
		return tree.MemberBound(arg[1:], upper), true
	case arg[0] == '(':
		return tree.MemberBound(arg[1:], !upper), true
	case arg[0] == '-' && alone:
		return tree.MemberBound(nil, false), true
	case arg[0] == '+' && alone:
		return tree.End(), true
	}
	return b, false
}

// Page selects a part of a range: Offset members are skipped from its low end, or from its high end if Down is set.
type Page struct {
	// Offset and Count must not be negative.
	Offset, Count int
	Down          bool
}

// All is the Page that selects a whole range.
var All = Page{Count: math.MaxInt}

// of returns the ranks that the page selects within [from, to).
func (p Page) of(from, to int) (int, int) {
	if p.Offset >= to-from {
		return from, from
	}
	count := min(p.Count, to-from-p.Offset)
	if p.Down {
		return to - p.Offset - count, to - p.Offset
	}
	return from + p.Offset, from + p.Offset + count
}

// Ranks returns the ranks [from, to) of the page p of a range. For a lexicographic range, all scores must be equal.
func (s Set) Ranks(r *Range, p Page) (from, to int) {
	if s.big() {
		t := s.order()
		from = t.Rank(r.Min)
		return p.of(from, max(from, t.Rank(r.Max)))
	}
	// A small set is scanned from the end at which the page's offset starts, and no farther than the page reaches.
	near := &r.Min
	far := &r.Max
	n := s.Len()
	if p.Down {
		near, far = far, near
	}
	w := walk{s.run(), n, p.Down}
	skipped := w.pass(near, n)
	count := w.pass(far, min(p.Offset, n)+min(p.Count, n))
	if p.Down {
		skipped = n - skipped - count
	}
	return p.of(skipped, skipped+count)
}

// walk is the state of a scan over a small sorted set, upward or downward. run holds the packed members that have not
// been passed yet, and left is their number.
type walk struct {
	run  []byte
	left int
	down bool
}

// pass skips up to limit members that precede b in the walk's direction, and returns their number. Skipping a member
// costs far less than parsing a fractional score, so it probes both ends and then uses shrinking strides.
func (w *walk) pass(b *tree.Bound, limit int) int {
	had := w.left
	if limit = min(limit, w.left); limit == 0 || !w.probe(b, 1) {
		return 0
	}
	if limit == had && w.left > 0 {
		if w.probe(b, w.left) {
			return had
		}
		limit--
	}
	for stride := 16; stride > 0; stride /= 4 {
		for had-w.left+stride <= limit {
			if !w.probe(b, stride) {
				limit = had - w.left + stride - 1
			}
		}
	}
	return had - w.left
}

// probe skips the next n members if the last of them precedes b in the walk's direction, and reports whether it did.
func (w *walk) probe(b *tree.Bound, n int) bool {
	index := n - 1
	if w.down {
		index = w.left - n
	}
	var at int
	if index <= w.left/2 {
		at = packed.Advance(w.run, 0, 2*index)
	} else {
		at = packed.Retreat(w.run, 2*(w.left-index))
	}
	scoreAt := at + packed.Size(w.run[at:])
	before, decided := b.BehindScore(firstScore(w.run[scoreAt:]))
	if !decided {
		var room [packed.IntTextMax]byte
		before = b.BehindMember(firstText(w.run[at:], &room))
	}
	if before == w.down {
		return false
	}
	w.left -= n
	if w.down {
		w.run = w.run[:at]
	} else {
		w.run = w.run[scoreAt+packed.Size(w.run[scoreAt:]):]
	}
	return true
}

// offsetOf returns the byte offset of the first member after the bound b, within the packed bytes of a small set.
func (s Set) offsetOf(b *tree.Bound) int {
	w := walk{run: s.run(), left: s.Len()}
	if w.left > 0 && !w.probe(b, w.left) { // Try the end first, since members from a file arrive in order.
		w.pass(b, w.left-1)
	}
	return len(s.run()) - len(w.run)
}
