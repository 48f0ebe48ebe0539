package path

import (
	"bytes"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode"
)

// pattern is a regular expression with RedisJSON's meaning. There \d, \s and \w cover all of Unicode, whereas Go's are
// ASCII only, so they are expanded. Syntax that Go interprets differently and that cannot be translated is refused.
type pattern struct {
	*regexp.Regexp
	hasBoundary bool
}

// wordCharacters is \w as Unicode defines it: letters (including circled and squared ones), marks, digits, connectors
// and joiners.
const wordCharacters = `\pL\p{Nl}\pM\p{Nd}\p{Pc}\x{200c}\x{200d}\x{24b6}-\x{24e9}` +
	`\x{1f130}-\x{1f149}\x{1f150}-\x{1f169}\x{1f170}-\x{1f189}`

// classes maps the letters of \d, \s and \w to their expansions for use inside brackets. A capital letter negates the
// class.
var classes = map[rune]string{'d': `\p{Nd}`, 's': `\t-\r\x{85}\pZ`, 'w': wordCharacters}

// isWordBeyondASCII reports whether r is one of the wordCharacters that Go's \w lacks.
func isWordBeyondASCII(r rune) bool {
	return r > unicode.MaxASCII && unicode.In(r, unicode.L, unicode.Nl, unicode.M, unicode.Nd, unicode.Pc,
		unicode.Join_Control, unicode.Other_Alphabetic)
}

// complement returns the ranges that match everything outside class, for use inside brackets.
func complement(class string) string {
	parsed, err := syntax.Parse("[^"+class+"]", syntax.Perl)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	var b strings.Builder
	for i := 0; i < len(parsed.Rune); i += 2 {
		fmt.Fprintf(&b, `\x{%x}-\x{%x}`, parsed.Rune[i], parsed.Rune[i+1])
	}
	return b.String()
}

// compilePattern compiles source. Unsupported syntax gives an error that ends the whole path search (see IsFatal); an
// invalid expression gives one that does not.
func compilePattern(source string) (*pattern, error) {
	var t translation
	for t.rest = source; t.rest != ""; {
		if err := t.step(); err != nil {
			return nil, err
		}
	}
	compiled, err := regexp.Compile(string(t.spelled))
	if err != nil {
		return nil, err
	}
	return &pattern{compiled, t.hasBoundary}, nil
}

// matches reports whether text matches. It fails if the pattern has \b or \B and text has non-ASCII word characters,
// since Go's ASCII-only \b could find other word boundaries than RedisJSON.
func (p *pattern) matches(text []byte) (bool, error) {
	if p.hasBoundary && bytes.ContainsFunc(text, isWordBeyondASCII) {
		return false, errBoundary
	}
	return p.Match(text), nil
}

// translation is the state of rewriting a RedisJSON pattern into Go's syntax.
type translation struct {
	rest    string
	spelled []byte

	classes                 int
	inBrackets, hasBoundary bool
}

var (
	// namedClass matches a class such as [:alpha:], which is ASCII only in both RedisJSON and Go.
	namedClass = regexp.MustCompile(`^\[:\^?[a-z]+:]`)
	// opening matches the start of a bracket expression, including an immediate "]", which is a literal there.
	opening = regexp.MustCompile(`^\[\^?]?`)
	// setOperator matches syntax that combines classes in RedisJSON, but that Go would take as literal characters.
	setOperator = regexp.MustCompile(`^(\[|&&|--[^\]]|~~)`)
)

func (t *translation) step() error {
	length := 1
	switch {
	case t.rest[0] == '\\' && len(t.rest) > 1:
		return t.escape(t.rest[1])
	case !t.inBrackets && t.rest[0] == '[':
		t.inBrackets = true
		length = len(opening.FindString(t.rest))
	case !t.inBrackets:
	case namedClass.MatchString(t.rest):
		length = len(namedClass.FindString(t.rest))
	case setOperator.MatchString(t.rest):
		return errPattern
	case t.rest[0] == ']':
		t.inBrackets = false
	}
	t.put(t.rest[:length], length)
	return nil
}

func (t *translation) escape(letter byte) error {
	class, isClass := classes[unicode.ToLower(rune(letter))]
	isOpposite := unicode.IsUpper(rune(letter))
	if isClass {
		t.classes++
	}
	switch {
	case t.classes > patternClassesMax:
		return errPatternClasses
	case letter == '<', letter == '>', strings.HasPrefix(t.rest, `\b{`):
		return errPattern
	case isClass && isOpposite && t.inBrackets:
		t.put(complement(class), 2)
	case isClass && isOpposite:
		t.put("[^"+class+"]", 2)
	case isClass && t.inBrackets:
		t.put(class, 2)
	case isClass:
		t.put("["+class+"]", 2)
	default:
		t.hasBoundary = t.hasBoundary || letter == 'b' || letter == 'B'
		t.put(t.rest[:2], 2)
	}
	return nil
}

// put consumes length bytes of the source, and writes text to the output in their place.
func (t *translation) put(text string, length int) {
	t.spelled = append(t.spelled, text...)
	t.rest = t.rest[length:]
}
