package path

import (
	"bytes"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode"
)

// pattern is a regular expression as RedisJSON reads it. There \d, \s and \w know every alphabet, whereas Go's are
// ASCII, so they are spelled out. What Go would read otherwise, and cannot spell, is refused.
type pattern struct {
	*regexp.Regexp
	hasBoundary bool
}

// wordCharacters are those of Unicode's regular expressions: letters, also in circles and squares, marks, digits,
// connectors and joiners.
const wordCharacters = `\pL\p{Nl}\pM\p{Nd}\p{Pc}\x{200c}\x{200d}\x{24b6}-\x{24e9}` +
	`\x{1f130}-\x{1f149}\x{1f150}-\x{1f169}\x{1f170}-\x{1f189}`

// classes maps the letter of each class to what stands for it between brackets. A capital is its opposite.
var classes = map[rune]string{'d': `\p{Nd}`, 's': `\t-\r\x{85}\pZ`, 'w': wordCharacters}

// isWordBeyondASCII is true for those of wordCharacters that Go's \w lacks.
func isWordBeyondASCII(r rune) bool {
	return r > unicode.MaxASCII && unicode.In(r, unicode.L, unicode.Nl, unicode.M, unicode.Nd, unicode.Pc,
		unicode.Join_Control, unicode.Other_Alphabetic)
}

// complement returns what stands for the opposite of a class between brackets.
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

// compilePattern returns a fatal error for what it refuses, and another for what is no regular expression.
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

// matches fails where Go's \b, which knows only ASCII, could see the ends of words in other places.
func (p *pattern) matches(text []byte) (bool, error) {
	if p.hasBoundary && bytes.ContainsFunc(text, isWordBeyondASCII) {
		return false, errBoundary
	}
	return p.Match(text), nil
}

// translation rewrites a pattern for Go.
type translation struct {
	rest    string
	spelled []byte

	classes                 int
	inBrackets, hasBoundary bool
}

var (
	// namedClass is a class such as [:alpha:], which is ASCII in both readings.
	namedClass = regexp.MustCompile(`^\[:\^?[a-z]+:]`)
	// opening takes in a bracket that follows at once, which is a member.
	opening = regexp.MustCompile(`^\[\^?]?`)
	// setOperator combines classes in RedisJSON, and is a list of members to Go.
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

// put writes a text in the place of the next bytes.
func (t *translation) put(text string, length int) {
	t.spelled = append(t.spelled, text...)
	t.rest = t.rest[length:]
}
