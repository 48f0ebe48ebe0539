package textfile

import (
	"fmt"
	"strings"
	"unicode"
)

// lookalikes are the characters that word processors, web pages and chat programs put in place of ASCII ones.
var lookalikes = []struct{ chars, name, remedy string }{
	{"\u00a0\u2007\u202f", "no-break space", "replace it with a plain space"},
	{"‘’‚“”„", "typographic quote", `quote with " or '`},
	{"‐‑‒–—−", "typographic dash", "replace it with -"},
	{"\r", "carriage return", "end each line with LF or CRLF"},
	{"\x00", "NUL byte", "save the file in one encoding, UTF-8"},
}

// Suspect describes the first character of a line that is invisible or merely resembles ASCII, and says how to fix it.
// It returns "" if the line has no such character. It never quotes the line, which may hold a password.
func Suspect(line string) string {
	for i, c := range line {
		if c >= ' ' && c <= '~' || c == '\t' {
			continue
		}
		if line[i] == 0xa0 { // a no-break space in Latin-1
			c = '\u00a0'
		}
		name, remedy := describe(c)
		if name != "" {
			return fmt.Sprintf("The line contains a %s (%U): %s.", name, c, remedy)
		}
	}
	return ""
}

func describe(c rune) (name, remedy string) {
	for _, l := range lookalikes {
		if strings.ContainsRune(l.chars, c) {
			return l.name, l.remedy
		}
	}
	switch {
	case unicode.Is(unicode.Z, c):
		return "Unicode space", "replace it with a plain space"
	case unicode.In(c, unicode.Cf, unicode.Cc):
		return "hidden character", "remove it"
	}
	return "", ""
}
