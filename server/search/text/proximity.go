package text

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sort"
)

// place is a field and a position in it.
type place uint64

const nowhere = place(math.MaxUint64)

// span is a match from one word to another, both included. Lists of spans are sorted, and have only the shortest span
// of each start: a longer one can satisfy no condition that it cannot.
type span struct{ start, end place }

// verdict is how a node matches a document.
type verdict uint8

const (
	noMatch verdict = iota
	matchWithoutSpans
	matchWithSpans
)

// match checks a node against a document. If it returns matchWithSpans, the node has spans: all, if that is asked for.
func (s *searcher) match(n *node, doc uint32, all bool) verdict {
	n.spans = n.spans[:0]
	switch n.Op {
	case Docs:
		if n.Docs.Contains(doc) {
			return matchWithoutSpans
		}
	case And:
		return s.matchAnd(n, doc, all)
	case Or:
		for _, child := range n.children {
			switch s.match(child, doc, true) {
			case matchWithoutSpans:
				return matchWithoutSpans
			case matchWithSpans:
				n.spans = append(n.spans, child.spans...)
			case noMatch:
			}
		}
	case Term, Prefix, Suffix, Fuzzy:
		s.readSpans(n, doc)
	}
	return n.sortSpans()
}

func (n *node) sortSpans() verdict {
	if len(n.spans) == 0 {
		return noMatch
	}
	slices.SortFunc(n.spans, func(a, b span) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.end, b.end))
	})
	n.spans = slices.CompactFunc(n.spans, func(a, b span) bool { return a.start == b.start })
	return matchWithSpans
}

// readSpans appends the places of a leaf's words.
func (s *searcher) readSpans(n *node, doc uint32) {
	r := s.ix.recordOf(doc)
	if r == 0 || s.stops(1+len(n.postings)) {
		return
	}
	uses, positions := body(s.ix.arena, r)
	for _, posting := range n.postings {
		i, found := slices.BinarySearchFunc(uses, posting, func(u use, r ref) int { return cmp.Compare(u.posting, r) })
		if !found {
			continue
		}
		varints := positions[:uses[i].end]
		if i > 0 {
			varints = varints[uses[i-1].end:]
		}
		for p := place(s.ix.posting(posting).field) << 32; len(varints) > 0; {
			step, size := binary.Uvarint(varints)
			p, varints = p+place(step), varints[size:]
			n.spans = append(n.spans, span{p, p})
		}
	}
	s.stops(len(n.spans))
}

func (s *searcher) matchAnd(n *node, doc uint32, all bool) verdict {
	n.lists = n.lists[:0]
	for _, child := range n.children {
		switch s.match(child, doc, true) {
		case noMatch:
			return noMatch
		case matchWithSpans:
			n.lists = append(n.lists, child.spans)
		case matchWithoutSpans:
		}
	}
	if len(n.lists) == 0 || len(n.lists) > 1 && !n.Near {
		return matchWithoutSpans
	}
	leaders := n.lists
	if n.InOrder {
		leaders = leaders[:1]
	}
	for leader, firsts := range leaders {
		for _, first := range firsts {
			s.others = append(append(s.others[:0], n.lists[:leader]...), n.lists[leader+1:]...)
			if end := s.chain(n, first, s.others); end != nowhere {
				n.spans = append(n.spans, span{first.start, end})
			}
			if s.stops(len(n.lists)) || len(n.spans) > 0 && !all {
				return n.sortSpans()
			}
		}
	}
	return n.sortSpans()
}

// chain places a span of each list behind the first, and returns where the last ends, or nowhere. It reorders lists.
//
// Taking the span that ends soonest leaves most room for the rest, which is exact for a given order. Without one, the
// list with that span comes next, and of two such lists the one whose next span is farther away. That is exact unless
// different children match overlapping words, where the problem is one of scheduling and a match can be missed.
func (s *searcher) chain(n *node, first span, lists [][]span) place {
	lastStart := first.start | math.MaxUint32 // the end of the field
	if n.Slop != AnySlop {
		lastStart = min(lastStart, first.start+place(len(lists))+place(min(n.Slop, math.MaxUint32)))
	}
	end := first.end
	for ; len(lists) > 0 && end != nowhere; lists = lists[1:] {
		next, nextEnd := 0, soonestEnd(lists[0], end, lastStart)
		for i := 1; i < len(lists) && !n.InOrder; i++ {
			other := soonestEnd(lists[i], end, lastStart)
			if other == nowhere {
				return nowhere
			}
			isUrgent := other == nextEnd && soonestEnd(lists[i], other, lastStart) > soonestEnd(lists[next], other, lastStart)
			if other < nextEnd || isUrgent {
				next, nextEnd = i, other
			}
		}
		if s.stops(len(lists)) {
			return nowhere
		}
		lists[0], lists[next], end = lists[next], lists[0], nextEnd
	}
	return end
}

// soonestEnd returns the least end of the spans that start after one place and not after another, or nowhere.
func soonestEnd(spans []span, after, lastStart place) place {
	end := nowhere
	for _, s := range spans[sort.Search(len(spans), func(i int) bool { return spans[i].start > after }):] {
		if s.start > min(lastStart, end) {
			break
		}
		end = min(end, s.end)
	}
	return end
}
