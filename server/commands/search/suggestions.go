package search

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"valkey/store/tree"
	"valkey/store/zsets"
)

// suggestion is an entry of FT.SUGADD. A key's entries are stored as the members of an ordinary sorted set whose scores
// are all 0. So the entries with a given prefix form a range, and any RDB, AOF or replica can hold them. A member is
// the text in lower case, the text, the score and the payload, separated by suggestionBreak.
type suggestion struct {
	text, payload string
	score         float64
}

const (
	suggestionBreak = "\x00"
	// prefixBytesMax is the length of the longest prefix that FT.SUGGET accepts.
	prefixBytesMax = 256
)

func suggestionKey(text string) string {
	return strings.ToLower(text) + suggestionBreak + text + suggestionBreak
}

func (s suggestion) member() []byte {
	return []byte(suggestionKey(s.text) + formatNumber(s.score) + suggestionBreak + s.payload)
}

// parseSuggestion decodes a member of the sorted set. It reports false for a member in another format, such as one
// added by ZADD.
func parseSuggestion(member []byte) (s suggestion, ok bool) {
	_, rest, _ := strings.Cut(string(member), suggestionBreak)
	s.text, rest, _ = strings.Cut(rest, suggestionBreak)
	score, payload, ok := strings.Cut(rest, suggestionBreak)
	n, err := strconv.ParseFloat(score, 64)
	s.score, s.payload = n, payload
	return s, ok && err == nil
}

// span is a range of ranks in a sorted set. to is exclusive.
type span struct{ from, to int }

// prefixed returns the ranks of the members that begin with prefix. The byte 0xff serves as the upper bound, since it
// occurs neither in lower-case text, which is UTF-8, nor in a score.
func prefixed(set zsets.Set, prefix string) (s span) {
	if set.Len() > 0 {
		s.from, s.to = set.LexRanks(&zsets.Range{
			Min: tree.MemberBound([]byte(prefix), false), Max: tree.MemberBound([]byte(prefix+"\xff"), false),
		}, zsets.All)
	}
	return s
}

func memberAt(set zsets.Set, rank int) []byte {
	var at zsets.Cursor
	at.Seek(set, rank, false)
	at.Next()
	return slices.Clone(at.Member())
}

// findSuggestion returns the suggestion with the given text and its encoded member. The member is nil if there is no
// such suggestion.
func findSuggestion(set zsets.Set, text string) (suggestion, []byte) {
	if ranks := prefixed(set, suggestionKey(text)); ranks.from < ranks.to {
		member := memberAt(set, ranks.from)
		if s, ok := parseSuggestion(member); ok && s.text == text {
			return s, member
		}
	}
	return suggestion{}, nil
}

// nearPrefixes returns the ranks of the members that begin with a string one edit away from prefix. It tries only the
// characters that some member has at the position of the edit.
func nearPrefixes(set zsets.Set, prefix string) (spans []span) {
	for i, c := range prefix {
		head, tail := prefix[:i], prefix[i+utf8.RuneLen(c):]
		spans = append(spans, prefixed(set, head+tail))
		for left := prefixed(set, head); left.from < left.to; {
			other, _ := utf8.DecodeRuneInString(strings.TrimPrefix(string(memberAt(set, left.from)), head))
			edited := head + string(other)
			spans = append(spans, prefixed(set, edited+tail), prefixed(set, edited+prefix[i:]))
			left.from = max(prefixed(set, edited).to, left.from+1)
		}
	}
	return spans
}

// complete returns the count best suggestions for prefix. A score is lowered for each character left to type, and for a
// fuzzy match. A suggestion that equals the prefix comes first.
func complete(set zsets.Set, prefix string, fuzzy bool, count int) (best []suggestion) {
	prefix = strings.ToLower(prefix)
	exact, typed := prefixed(set, prefix), utf8.RuneCountInString(prefix)
	spans := []span{exact}
	if fuzzy {
		spans = append(spans, nearPrefixes(set, prefix)...)
	}
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	trim := func() {
		slices.SortStableFunc(best, func(a, b suggestion) int { return cmp.Compare(b.score, a.score) })
		best = best[:min(count, len(best))]
	}
	var at zsets.Cursor
	rank := 0
	for _, ranks := range spans {
		if rank = max(rank, ranks.from); rank < ranks.to {
			at.Seek(set, rank, false)
		}
		for ; rank < ranks.to && at.Next(); rank++ {
			s, ok := parseSuggestion(at.Member())
			if !ok {
				continue
			}
			s.score = weigh(s, typed, exact.from <= rank && rank < exact.to)
			if best = append(best, s); len(best)/2 > count {
				trim()
			}
		}
	}
	trim()
	return best
}

// weigh returns the score of an entry as RediSearch reports it.
func weigh(s suggestion, typed int, exact bool) float64 {
	left := utf8.RuneCountInString(s.text) - typed
	switch {
	case exact && left == 0:
		return math.MaxInt32 + 1
	case exact:
		return s.score / math.Sqrt(float64(1+left))
	}
	return s.score * math.Exp(-2) / math.Sqrt(1+math.Abs(float64(left)))
}
