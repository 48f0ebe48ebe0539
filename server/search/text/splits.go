package text

import "unicode/utf8"

// Splits is a set of the ways in which a lexer ends a word where RediSearch does not.
type Splits uint8

const (
	// AtPunctuation is a split at a backslash or at non-ASCII punctuation. A schema can prevent it with PUNCTUATION.
	AtPunctuation Splits = 1 << iota
	// AtCharacter is a split at an ideograph, or at a non-ASCII symbol or space.
	AtCharacter
)

// OwnSplits returns the ways in which l splits text where RediSearch does not. It ignores a character that is not
// adjacent to a word, and punctuation that the schema lists explicitly, since the user asked for those splits.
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
