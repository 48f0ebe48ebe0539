package text

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// wordPosition is a field and a position in it.
type wordPosition uint64

const nowhere = wordPosition(math.MaxUint64)

// span is a match from one word to another, both included. Lists of spans are sorted, and have only the shortest span
// of each start: a longer one can satisfy no condition that it cannot.
type span struct{ start, end wordPosition }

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
	case Term, Prefix, Suffix, Fuzzy, Wildcard:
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
		i := findUse(uses, posting)
		if i < 0 {
			continue
		}
		field := s.ix.posting(posting).field
		start := wordPosition(field) << 32
		if len(s.fieldStarts) > 0 {
			start = s.fieldStarts[field]
		}
		for p := range positionsOf(uses, positions, i) {
			n.spans = append(n.spans, span{start + wordPosition(p), start + wordPosition(p)})
		}
	}
	s.stops(len(n.spans))
}

// joinFields makes readSpans take the fields of a document as one text, until splitFields.
func (s *searcher) joinFields(doc uint32) {
	s.fieldStarts = append(s.fieldStarts[:0], make([]wordPosition, 1+len(s.ix.options.Fields))...)
	if r := s.ix.recordOf(doc); r != 0 {
		uses, positions := body(s.ix.arena, r)
		s.stops(len(positions))
		for i, u := range uses {
			length := &s.fieldStarts[1+s.ix.posting(u.posting).field]
			for p := range positionsOf(uses, positions, i) {
				*length = max(*length, wordPosition(p)+1)
			}
		}
	}
	for field := range s.ix.options.Fields {
		s.fieldStarts[field+1] += s.fieldStarts[field]
	}
}

func (s *searcher) splitFields() { s.fieldStarts = s.fieldStarts[:0] }

func (s *searcher) matchAnd(n *node, doc uint32, all bool) verdict {
	if n.AcrossFields && len(s.fieldStarts) == 0 {
		s.joinFields(doc)
		defer s.splitFields()
	}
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
			if end := s.chain(n, first.end, n.lastStart(first), s.others); end != nowhere {
				n.spans = append(n.spans, span{first.start, end})
			}
			if s.stops(len(n.lists)) || len(n.spans) > 0 && !all {
				return n.sortSpans()
			}
		}
	}
	return n.sortSpans()
}

// lastStart returns where the last child's span may start at the latest, given the first.
func (n *node) lastStart(first span) wordPosition {
	fieldEnd := first.start | math.MaxUint32
	if n.Slop == AnySlop {
		return fieldEnd
	}
	return min(fieldEnd, first.start+wordPosition(len(n.lists)-1)+wordPosition(min(n.Slop, math.MaxUint32)))
}

// chain places a span of each list behind a place, and returns where the last ends at the soonest, or nowhere.
//
// Of a list, the span that ends soonest leaves most room for the rest. Without a given order, the list with the soonest
// of those can come next, unless that overlaps a span of another list. Then each of those lists is tried, which can
// take exponential time; Limits.Stop bounds it.
func (s *searcher) chain(n *node, after, lastStart wordPosition, lists [][]span) wordPosition {
	if len(lists) == 0 {
		return after
	}
	choices := lists
	if n.InOrder {
		choices = lists[:1]
	}
	soonest := nowhere
	for _, list := range choices {
		end := soonestEnd(list, after, lastStart)
		if end == nowhere || s.stops(1) {
			return nowhere
		}
		soonest = min(soonest, end)
	}
	best := nowhere
	for i, list := range choices {
		same := func(tried []span) bool { return slices.Equal(tried, list) }
		if soonestEnd(list, after, min(lastStart, soonest)) == nowhere || slices.ContainsFunc(lists[:i], same) {
			continue
		}
		lists[0], lists[i] = list, lists[0]
		best = min(best, s.chain(n, soonestEnd(list, after, lastStart), lastStart, lists[1:]))
		lists[0], lists[i] = lists[i], list
		if best < soonest+wordPosition(len(lists)) { // the spans are side by side, so no order ends sooner
			break
		}
	}
	return best
}

// soonestEnd returns the least end of the spans that start after one place and not after another, or nowhere.
func soonestEnd(spans []span, after, lastStart wordPosition) wordPosition {
	end := nowhere
	for _, s := range spans[sort.Search(len(spans), func(i int) bool { return spans[i].start > after }):] {
		if s.start > min(lastStart, end) {
			break
		}
		end = min(end, s.end)
	}
	return end
}
