package text

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// class says how a character affects the splitting of text into words.
type class uint8

const (
	letter class = iota
	separator
	// ideograph is a character that is a word by itself. Chinese, Japanese and Korean do not separate all words with
	// spaces, so the index stores single characters, and a query searches for a run of them as a phrase. Symbols such as ™
	// and emoji are treated the same way.
	ideograph
)

const (
	// invisible lists characters that separate words although they are not spaces: the zero-width space, the byte order
	// mark, and the variation selector that follows an emoji.
	invisible = "\u200b\ufeff\ufe0f"
	// kanaMarks lists the Japanese marks that lengthen or voice a syllable. Unicode assigns them to no specific script.
	kanaMarks = "\u30fc\uff70\u3099\u309a\uff9e\uff9f"
	// alphabetsEnd is the lowest code point of any CJK script, so no letter below it is an ideograph.
	alphabetsEnd = 0x1100
)

// classOf classifies a character. The caller deals with ASCII punctuation, which can be escaped.
func (l *Lexer) classOf(r rune) class {
	switch {
	case r < utf8.RuneSelf || r == utf8.RuneError || r < alphabetsEnd && unicode.IsLetter(r):
		return letter
	case unicode.IsSpace(r) || unicode.IsControl(r) || strings.ContainsRune(invisible, r):
		return separator
	case l.isListed(r):
		return separator
	case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.So):
		return ideograph
	case strings.ContainsRune(kanaMarks, r):
		return ideograph
	}
	return letter
}

// isListed reports whether the non-ASCII character r is in the lexer's punctuation. DefaultPunctuation includes all
// Unicode punctuation.
func (l *Lexer) isListed(r rune) bool {
	return strings.ContainsRune(l.listed, r) || l.listed == DefaultPunctuation && unicode.IsPunct(r)
}

func (l *Lexer) isIdeograph(word string) bool {
	r, _ := utf8.DecodeRuneInString(word)
	return l.classOf(r) == ideograph
}

// Parts splits a query's word into the words that the index would make of it, including stop words. It does not split
// at ASCII punctuation, which word contains only where the query escaped it.
func (l *Lexer) Parts(word string) (parts []string) {
	for _, run := range l.runs(word) {
		parts = append(parts, l.splitRun(run)...)
	}
	return parts
}

func (l *Lexer) runs(word string) []string {
	return strings.FieldsFunc(word, func(r rune) bool { return l.classOf(r) == separator })
}

// splitRun splits run, which has no separators, before and after each ideograph.
func (l *Lexer) splitRun(run string) (parts []string) {
	start := 0
	for i, r := range run {
		if l.classOf(r) != ideograph {
			continue
		}
		if start < i {
			parts = append(parts, run[start:i])
		}
		start = i + utf8.RuneLen(r)
		parts = append(parts, run[i:start])
	}
	if start < len(run) {
		parts = append(parts, run[start:])
	}
	return parts
}

// Split rewrites a Term, Prefix, Suffix or Fuzzy leaf whose word the index would split into several words. The result
// requires all of those words; if positions is true, words with no separator between them must match as a phrase. It
// returns nil if the word has only separators and stop words.
func (l *Lexer) Split(q *Query, positions bool) *Query {
	if q.Op == Wildcard {
		return q
	}
	all, runs := &Query{Op: And}, l.runs(q.Word)
	for i, run := range runs {
		phrase, parts := &Query{Op: And, Near: positions, InOrder: positions}, l.splitRun(run)
		for j, part := range parts {
			leaf := l.leafOf(q, part, i == 0 && j == 0, i == len(runs)-1 && j == len(parts)-1)
			if leaf.Op != Term || !l.stopWords[part] {
				phrase.Children = append(phrase.Children, leaf)
			}
		}
		if phrase = unwrap(phrase); phrase != nil {
			all.Children = append(all.Children, phrase)
		}
	}
	if all = unwrap(all); all != nil {
		all.Fields = q.Fields
		all.Weighted = q.Weighted
		all.Weight = q.Weight
	}
	return all
}

// leafOf returns the leaf for one part of the word of q. Only the last part stays a Prefix, and only the first a
// Suffix. An ideograph is never Fuzzy, since one edit would turn it into any other.
func (l *Lexer) leafOf(q *Query, part string, first, last bool) *Query {
	leaf := *q
	leaf.Word, leaf.Weighted = part, false
	if l.isIdeograph(part) || q.Op == Prefix && !last || q.Op == Suffix && !first {
		leaf.Op, leaf.Exact = Term, true
	}
	return &leaf
}

// unwrap simplifies an And: it returns nil if there are no children, the child if there is only one, and otherwise the
// And itself.
func unwrap(and *Query) *Query {
	switch len(and.Children) {
	case 0:
		return nil
	case 1:
		return and.Children[0]
	}
	return and
}
