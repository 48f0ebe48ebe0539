// Package glob matches bytes against the patterns of KEYS, SCAN, PSUBSCRIBE, CONFIG GET and ACL rules.
//
//	?       any one byte
//	*       any sequence of bytes, including the empty one
//	[abc]   one of these; [a-z] a range, [^a] anything else; a class without its ] ends with the pattern
//	\x      x itself, also inside a class
//
// The results match Valkey's even in the odd corner cases: an empty text matches only an empty pattern, not "*"; in a
// class, an escaped byte is case-sensitive even for [MatchFold]; the ends of a range compare as signed bytes.
//
// A match costs at most len(pattern) × len(s) steps, one stack frame and no allocation, whatever the pattern: after a
// mismatch it backtracks only to the latest star, since an earlier star could offer only a subset of those retries.
package glob

import (
	"bytes"
	"slices"
)

// starsMax is how many stars a match may pass through; with more, it fails. Valkey has the same limit, and clients can
// observe it.
const starsMax = 1000

// Match reports whether all of s matches pattern.
func Match(pattern, s []byte) bool {
	// Fast path: in a scan, most keys fail at the first byte.
	if len(pattern) > 0 && len(s) > 0 && pattern[0] != s[0] && !special[pattern[0]] {
		return false
	}
	return match(pattern, s, false)
}

// MatchFold is Match with ASCII letters of either case taken as equal.
func MatchFold(pattern, s []byte) bool { return match(pattern, s, true) }

func match(pattern, s []byte, fold bool) bool {
	if len(s) == 0 {
		return len(pattern) == 0
	}
	// The backtrack point: the pattern after the latest star, and the text on which it is being tried.
	var retryPattern, retryText []byte
	stars := 0
	for len(s) > 0 {
		// Fast path for literal bytes, which make up most of a pattern.
		for len(pattern) > 0 && len(s) > 1 && pattern[0] == s[0] && !special[s[0]] {
			pattern, s = pattern[1:], s[1:]
		}
		if len(pattern) > 0 && pattern[0] == '*' {
			pattern = skipStars(pattern)
			if len(pattern) == 0 {
				return true
			}
			stars++
			if stars > starsMax {
				return false
			}
			if !fold && literal(pattern) {
				return bytes.HasSuffix(s, pattern)
			}
			retryPattern, retryText = pattern, s
			continue
		}
		if rest, ok := matchOne(pattern, s[0], fold); ok {
			pattern, s = rest, s[1:]
			if len(s) > 0 || len(skipStars(pattern)) == 0 {
				continue
			}
		}
		// After a mismatch, let the latest star absorb one more byte and retry.
		if stars == 0 || len(retryText) <= 1 {
			return false
		}
		retryText = retryText[1:]
		if c := retryPattern[0]; !fold && !special[c] {
			i := bytes.IndexByte(retryText, c)
			if i < 0 {
				return false
			}
			retryText = retryText[i:]
		}
		pattern, s = retryPattern, retryText
	}
	return true
}

// special has the bytes that do not stand for themselves in a pattern.
var special = [256]bool{'*': true, '?': true, '[': true, '\\': true}

// literal reports whether pattern has no special bytes. It scans from the end, where most stars are.
func literal(pattern []byte) bool {
	for _, c := range slices.Backward(pattern) {
		if special[c] {
			return false
		}
	}
	return true
}

func skipStars(pattern []byte) []byte {
	for len(pattern) > 0 && pattern[0] == '*' {
		pattern = pattern[1:]
	}
	return pattern
}

// matchOne matches the first element of the pattern, never a star, with c and returns the pattern after it.
func matchOne(pattern []byte, c byte, fold bool) (rest []byte, ok bool) {
	if len(pattern) == 0 {
		return nil, false
	}
	switch pattern[0] {
	case '?':
		return pattern[1:], true
	case '[':
		return matchClass(pattern[1:], c, fold)
	case '\\':
		if len(pattern) >= 2 {
			pattern = pattern[1:]
		}
	}
	return pattern[1:], same(pattern[0], c, fold)
}

// matchClass matches c against a class; pattern starts just after the class's "[".
func matchClass(pattern []byte, c byte, fold bool) (rest []byte, ok bool) {
	negated := len(pattern) > 0 && pattern[0] == '^'
	if negated {
		pattern = pattern[1:]
	}
	found := false
	for len(pattern) > 0 && pattern[0] != ']' {
		switch {
		case pattern[0] == '\\' && len(pattern) >= 2:
			found = found || pattern[1] == c
			pattern = pattern[2:]
		case len(pattern) >= 3 && pattern[1] == '-':
			found = found || inRange(pattern[0], pattern[2], c, fold)
			pattern = pattern[3:]
		default:
			found = found || same(pattern[0], c, fold)
			pattern = pattern[1:]
		}
	}
	if len(pattern) > 0 {
		pattern = pattern[1:]
	}
	return pattern, found != negated
}

func same(a, b byte, fold bool) bool {
	return a == b || fold && lower(a) == lower(b)
}

// inRange reports whether c is in the range. Like Valkey, it orders the ends before folding their case, which matters
// for a range such as Z-a.
func inRange(from, to, c byte, fold bool) bool {
	if int8(from) > int8(to) {
		from, to = to, from
	}
	if fold {
		from = lower(from)
		to = lower(to)
		c = lower(c)
	}
	return int8(from) <= int8(c) && int8(c) <= int8(to)
}

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + ('a' - 'A')
	}
	return c
}
