package configs

import "valkey/frontend/resp"

// splitWords splits a line into words by the rules of [resp.SplitWords]. ok is false when a quote is not closed.
func splitWords(line string) (words []string, ok bool) {
	// The added space keeps a final \" an escape, as in Valkey's files.
	parts, ok := resp.SplitWords([]byte(line+" "), nil)
	for _, part := range parts {
		words = append(words, string(part))
	}
	return words, ok
}

// quote returns s in double quotes, escaped so that splitWords restores it whatever it holds.
func quote(s string) string { return string(resp.AppendQuoted(nil, s)) }

// Word formats s as a word of a configuration line: unchanged, or in quotes if it would otherwise be misread or draw a
// warning.
func Word(s string) string {
	if plainWord(s) && findSlip("name "+s) == "" {
		return s
	}
	return quote(s)
}

// plainWord reports whether s needs no quotes on a line.
func plainWord(s string) bool {
	words, ok := splitWords(s)
	return ok && len(words) == 1 && words[0] == s
}
