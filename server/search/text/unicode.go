package text

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// class is what a character does in a text.
type class uint8

const (
	letter class = iota
	separator
	// ideograph is a word by itself. Chinese, Japanese and Korean do not set all words apart, so the index has their
	// characters, and a query looks for a run of them as a phrase. Symbols such as ™ and emoji are treated alike.
	ideograph
)

const (
	// invisible separate words though they are no spaces: the zero-width space, the byte order mark, and the mark
	// behind an emoji.
	invisible = "\u200b\ufeff\ufe0f"
	// kanaMarks lengthen or voice a syllable, and belong to no script.
	kanaMarks = "\u30fc\uff70\u3099\u309a\uff9e\uff9f"
	// alphabetsEnd is the first character of the scripts of ideographs.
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

// isListed reports whether the lexer's punctuation has a character beyond ASCII, or stands for it.
func (l *Lexer) isListed(r rune) bool {
	return strings.ContainsRune(l.listed, r) || l.listed == DefaultPunctuation && unicode.IsPunct(r)
}

func (l *Lexer) isIdeograph(word string) bool {
	r, _ := utf8.DecodeRuneInString(word)
	return l.classOf(r) == ideograph
}

// Parts returns the words, stop words too, that the index would make of a query's word. That has no ASCII punctuation
// but what was escaped.
func (l *Lexer) Parts(word string) (parts []string) {
	for _, run := range l.runs(word) {
		parts = append(parts, l.splitRun(run)...)
	}
	return parts
}

func (l *Lexer) runs(word string) []string {
	return strings.FieldsFunc(word, func(r rune) bool { return l.classOf(r) == separator })
}

// splitRun cuts a text without separators before and behind each ideograph.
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

// Split returns what a Term, Prefix, Suffix or Fuzzy leaf asks for if its word is several words to the index: all of
// them, and as a phrase those that stand side by side, if the index has positions. It returns nil if nothing is left
// but separators and stop words.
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

// leafOf returns the leaf for a part of a leaf's word. Only the last part is a prefix, and only the first a suffix. An
// ideograph is never fuzzy, since one edit would make it any other.
func (l *Lexer) leafOf(q *Query, part string, first, last bool) *Query {
	leaf := *q
	leaf.Word, leaf.Weighted = part, false
	if l.isIdeograph(part) || q.Op == Prefix && !last || q.Op == Suffix && !first {
		leaf.Op, leaf.Exact = Term, true
	}
	return &leaf
}

// unwrap returns an And of several children, the only child of another, or nil.
func unwrap(and *Query) *Query {
	switch len(and.Children) {
	case 0:
		return nil
	case 1:
		return and.Children[0]
	}
	return and
}
