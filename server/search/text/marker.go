package text

import (
	"slices"
	"strings"
)

// Marker finds the words of a query in texts, to highlight them or to build a summary around them. It is not safe for
// concurrent use.
type Marker struct {
	// Stop, unless nil, is polled. Once it returns true, no more words are found.
	Stop func() bool

	lexer    *Lexer
	language Language
	// patterns holds sequences of query leaves (terms) that must match consecutive words. Each sequence is a single leaf,
	// or the ideographs of a phrase.
	patterns [][]markedLeaf
	longest  int
	steps    int
}

type markedLeaf struct {
	*Query
	stem    string
	speller *speller
}

// mark is the extent of one match in a text, with the index in Marker.patterns of the pattern that matched.
type mark struct {
	Extent
	pattern int
}

// NewMarker returns a marker for the words of queries. language is the index's stemming language.
func NewMarker(lexer *Lexer, language Language, queries []*Query) *Marker {
	m := &Marker{lexer: lexer, language: language}
	m.add(&Query{Op: Or, Children: queries})
	return m
}

func (m *Marker) add(parent *Query) {
	inRun := false
	for _, q := range parent.Children {
		joins := parent.Near && parent.InOrder && parent.Slop == 0 && m.lexer.isIdeograph(q.Word)
		switch {
		case q.Op == And || q.Op == Or || q.Op == Docs:
			m.add(q)
		case joins && inRun:
			last := &m.patterns[len(m.patterns)-1]
			*last = append(*last, m.leafOf(q))
			m.longest = max(m.longest, len(*last))
		default:
			m.patterns, m.longest = append(m.patterns, []markedLeaf{m.leafOf(q)}), max(m.longest, 1)
		}
		inRun = joins
	}
}

func (m *Marker) leafOf(q *Query) markedLeaf {
	leaf := markedLeaf{Query: q}
	switch {
	case q.Op == Fuzzy:
		leaf.speller = newSpeller(q.Word, max(q.Distance, 0))
	case q.Op == Term && !q.Exact:
		leaf.stem = q.stem(m.language)
	}
	return leaf
}

// seenWord is a word of the text that is being marked. Its stem is empty in a field without stems.
type seenWord struct {
	Extent
	word, stem string
}

func (l markedLeaf) matches(w seenWord) bool {
	switch l.Op {
	case Prefix:
		return strings.HasPrefix(w.word, l.Word)
	case Suffix:
		return strings.HasSuffix(w.word, l.Word)
	case Wildcard:
		return MatchWildcard(l.Word, []byte(w.word))
	case Fuzzy:
		matches, _ := l.speller.spell([]byte(w.word))
		return matches
	}
	return w.word == l.Word || l.stem != "" && (w.stem == l.stem || w.stem != "" && w.word == l.stem)
}

// find returns the matches in a field's value, in order. Matches that touch or overlap are merged.
func (m *Marker) find(value string, field int, noStem bool) (marks []mark) {
	var recent []seenWord
	for word, where := range m.lexer.Words([]byte(value)) {
		w := seenWord{Extent: where, word: string(word)}
		if !noStem {
			w.stem = m.language.Stem(w.word)
		}
		recent = append(recent, w)
		recent = recent[max(len(recent)-m.longest, 0):]
		for i, pattern := range m.patterns {
			if m.stops(len(pattern)) {
				return marks
			}
			tail := recent[max(len(recent)-len(pattern), 0):]
			if pattern[0].Fields>>field&1 != 0 && slices.EqualFunc(pattern, tail, markedLeaf.matches) {
				marks = appendMark(marks, mark{Extent{tail[0].Start, w.End}, i})
			}
		}
	}
	return marks
}

func (m *Marker) stops(steps int) bool {
	m.steps += steps
	if m.steps < pollSteps || m.Stop == nil {
		return false
	}
	m.steps = 0
	return m.Stop()
}

func appendMark(marks []mark, next mark) []mark {
	for len(marks) > 0 && marks[len(marks)-1].End >= next.Start {
		next.Start, marks = min(next.Start, marks[len(marks)-1].Start), marks[:len(marks)-1]
	}
	return append(marks, next)
}
