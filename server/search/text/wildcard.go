package text

import (
	"iter"
	"strings"
	"unicode/utf8"
)

var wildcardQuoter = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`)

// QuoteWildcard returns the pattern that matches only a text.
func QuoteWildcard(text string) string { return wildcardQuoter.Replace(text) }

// WildcardPrefix returns what all words that match a pattern begin with.
func WildcardPrefix(pattern string) []byte {
	if i := strings.IndexAny(pattern, `*?\`); i >= 0 {
		pattern = pattern[:i]
	}
	return []byte(pattern)
}

// MatchWildcard reports whether a word matches a pattern, in which * is any characters, ? is one, and a backslash
// quotes the next. Only the last * is ever tried again, so it takes at most the product of the two lengths.
func MatchWildcard(pattern string, word []byte) bool {
	p, w := 0, 0
	retryP, retryW := -1, 0 // behind the last *, and behind what that has taken
	for w < len(word) {
		literal := p
		if p+1 < len(pattern) && pattern[p] == '\\' {
			literal++
		}
		switch {
		case p < len(pattern) && pattern[p] == '*':
			p++
			retryP, retryW = p, w
		case p < len(pattern) && pattern[p] == '?':
			_, size := utf8.DecodeRune(word[w:])
			p, w = p+1, w+size
		case p < len(pattern) && pattern[literal] == word[w]:
			p, w = literal+1, w+1
		case retryP >= 0:
			_, size := utf8.DecodeRune(word[retryW:])
			retryW += size
			p, w = retryP, retryW
		default:
			return false
		}
	}
	return strings.TrimLeft(pattern[p:], "*") == ""
}

// matching yields the words that match a pattern, in order.
func (s *searcher) matching(pattern string) iter.Seq[ref] {
	return func(yield func(ref) bool) {
		for item := range s.ix.words.withPrefix(WildcardPrefix(pattern)) {
			word := s.ix.words.key(item)
			if s.stops(1+len(word)*len(pattern)/64) || MatchWildcard(pattern, word) && !yield(item) {
				return
			}
		}
	}
}
