package text

import "unicode/utf8"

// Splits is a set of the ways in which a lexer ends a word where RediSearch does not.
type Splits uint8

const (
	// AtPunctuation is at a backslash or at punctuation beyond ASCII, which a schema can prevent.
	AtPunctuation Splits = 1 << iota
	// AtCharacter is at an ideograph, a symbol or a space beyond ASCII.
	AtCharacter
)

// OwnSplits returns the ways in which the words of a text differ from RediSearch's. A character that stands alone makes
// no difference, and punctuation that a schema has listed is what its author wants.
func (l *Lexer) OwnSplits(text []byte) (splits Splits) {
	isDefault := l.listed == DefaultPunctuation
	inWord := func(i int) bool { return i >= 0 && i < len(text) && !l.punctuation[text[i]] }
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '\\' && isDefault && inWord(i-1) && inWord(i+1) {
			splits |= AtPunctuation
		}
		if c < utf8.RuneSelf {
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		switch {
		case l.classOf(r) == letter || !inWord(i-1) && !inWord(i+size):
		case !l.isListed(r):
			splits |= AtCharacter
		case isDefault:
			splits |= AtPunctuation
		}
		i += size - 1
	}
	return splits
}
