package text

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// wordPosition identifies a word of a document: the field in the high 32 bits, and the position within the field in the
// low 32 bits.
type wordPosition uint64

const nowhere = wordPosition(math.MaxUint64)

// span is the range of word positions that a match covers, including both ends. Lists of spans are sorted, and keep
// only the shortest span for each start, since it satisfies every condition that a longer one would.
type span struct{ start, end wordPosition }

// verdict says whether a node matches a document, and whether the match has word positions.
type verdict uint8

const (
	noMatch verdict = iota
	matchWithoutSpans
	matchWithSpans
)

// match checks n against doc. If it returns matchWithSpans, n.spans holds the word ranges that match: every one if all
// is true, and otherwise at least one.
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

// readSpans appends to n.spans the positions in doc of the words of the leaf n.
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

// joinFields makes readSpans number the words of doc as if its fields were one text, until splitFields is called.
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

// lastStart returns the latest position at which the last child's span may start, given the first span and the slop.
func (n *node) lastStart(first span) wordPosition {
	fieldEnd := first.start | math.MaxUint32
	if n.Slop == AnySlop {
		return fieldEnd
	}
	return min(fieldEnd, first.start+wordPosition(len(n.lists)-1)+wordPosition(min(n.Slop, math.MaxUint32)))
}

// chain picks one span from each list, without overlaps, all starting later than after and no later than lastStart. It
// returns the earliest position at which the last span can end, or nowhere.
//
// Within a list, the span that ends first leaves the most room for the other lists. Without InOrder, the list whose
// span ends first can come next, unless that span overlaps a span of another list. Then each of those lists is tried,
// which can take exponential time; Limits.Stop bounds it.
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
		if best < soonest+wordPosition(len(lists)) { // The spans are adjacent, so no other order can end sooner.
			break
		}
	}
	return best
}

// soonestEnd returns the smallest end among the spans that start later than after and no later than lastStart, or
// nowhere if there is none.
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
