package text

import (
	"iter"
	"strings"
	"unicode/utf8"
)

var wildcardQuoter = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`)

// QuoteWildcard escapes the wildcard characters in text, so that the resulting pattern matches only text.
func QuoteWildcard(text string) string { return wildcardQuoter.Replace(text) }

// WildcardPrefix returns the literal prefix of pattern, with which every matching word begins.
func WildcardPrefix(pattern string) []byte {
	if i := strings.IndexAny(pattern, `*?\`); i >= 0 {
		pattern = pattern[:i]
	}
	return []byte(pattern)
}

// MatchWildcard reports whether word matches pattern, in which * matches any run of characters, ? matches one, and a
// backslash escapes the next. It backtracks only to the last *, so its time is at most the product of the two lengths.
func MatchWildcard(pattern string, word []byte) bool {
	p, w := 0, 0
	retryP, retryW := -1, 0 // The backtrack point: after the last * in pattern, and after what it has consumed of word.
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
