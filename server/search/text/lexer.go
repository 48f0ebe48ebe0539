package text

import (
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
)

// DefaultPunctuation lists the ASCII characters that separate words by default, besides spaces and control characters.
// A lexer with exactly this list also splits at all Unicode punctuation.
const DefaultPunctuation = `,.<>{}[]"':;!@#$%^&*()-+=~/\|?`

// DefaultStopWords returns the words that are not indexed unless a schema names others.
func DefaultStopWords() []string {
	return strings.Fields(`a is the an and are as at be but by for if in into it no not of on or such that their then
		there these they this to was will with`)
}

// Lexer splits text into words. It never changes, so any goroutine may use it.
type Lexer struct {
	// punctuation is true for each ASCII byte that separates words, and false for every byte beyond ASCII.
	punctuation [256]bool
	// listed is the punctuation as NewLexer was given it, including any characters beyond ASCII.
	listed    string
	stopWords map[string]bool
	// lowercase is true if words are put into lower case instead of being folded.
	lowercase bool
}

// NewLexer returns a lexer for which each character of punctuation separates words.
func NewLexer(punctuation string, stopWords []string) *Lexer {
	return newLexer(punctuation, stopWords, false)
}

// NewLowercaseLexer is like NewLexer, but compares words in lower case as RediSearch does; see Lower. As in RediSearch,
// the default punctuation then includes the backquote.
func NewLowercaseLexer(punctuation string, stopWords []string) *Lexer {
	l := newLexer(punctuation, stopWords, true)
	if punctuation == DefaultPunctuation {
		l.punctuation['`'] = true
	}
	return l
}

func newLexer(punctuation string, stopWords []string, lowercase bool) *Lexer {
	const del = 0x7f
	l := &Lexer{listed: punctuation, stopWords: make(map[string]bool, len(stopWords)), lowercase: lowercase}
	for c := range utf8.RuneSelf {
		l.punctuation[c] = c <= ' ' || c == del || strings.IndexByte(punctuation, byte(c)) >= 0
	}
	for _, word := range stopWords {
		l.stopWords[l.Fold(word)] = true
	}
	return l
}

// IsPunctuation reports whether a byte is an ASCII character that separates words.
func (l *Lexer) IsPunctuation(c byte) bool { return l.punctuation[c] }

// IsStopWord reports whether a folded word is left out of the index.
func (l *Lexer) IsStopWord(folded string) bool { return l.stopWords[folded] }

// Extent is a range of byte offsets in a text. End is exclusive.
type Extent struct{ Start, End int }

// Words yields the case-folded words of text and their extents, except for stop words. Each slice is valid until the
// next is yielded.
//
// A backslash makes the ASCII punctuation after it part of the word. Before any other byte it is dropped, and it ends
// the word if the backslash itself counts as punctuation.
func (l *Lexer) Words(text []byte) iter.Seq2[[]byte, Extent] {
	return func(yield func([]byte, Extent) bool) {
		word := make([]byte, 0, 64)
		for i := 0; i < len(text); {
			var where Extent
			word, where, i = l.nextWord(word[:0], text, i)
			if word = fold(word, l.lowercase); len(word) > 0 && !l.stopWords[string(word)] && !yield(word, where) {
				return
			}
		}
	}
}

// nextWord appends to word the word that begins at text[start], which may be empty. It also returns the word's extent,
// and the offset at which the next word may begin.
func (l *Lexer) nextWord(word, text []byte, start int) (_ []byte, where Extent, next int) {
	for i := start; i < len(text); {
		c := text[i]
		escapes := c == '\\' && i+1 < len(text) && (l.punctuation[text[i+1]] || !l.punctuation['\\'])
		switch {
		case escapes && text[i+1] < utf8.RuneSelf:
			word, i = append(word, text[i+1]), i+2
		case escapes:
			i++
		case l.punctuation[c]:
			return word, Extent{start, i}, i + 1
		case c < utf8.RuneSelf:
			word, i = append(word, c), i+1
		default:
			r, size := utf8.DecodeRune(text[i:])
			switch class := l.classOf(r); {
			case class == letter:
				word, i = append(word, text[i:i+size]...), i+size
			case class == separator:
				return word, Extent{start, i}, i + size
			case len(word) > 0:
				return word, Extent{start, i}, i
			default:
				return append(word, text[i:i+size]...), Extent{i, i + size}, i + size
			}
		}
	}
	return word, Extent{start, len(text)}, len(text)
}

// Fold returns a word in the case in which it is indexed.
func (l *Lexer) Fold(word string) string { return string(fold([]byte(word), l.lowercase)) }

// Fold applies Unicode's full case folding, by which ß is ss.
func Fold(word string) string { return string(fold([]byte(word), false)) }

// Lower converts word to lower case letter by letter, so ß stays distinct from ss. strings.ToLower alone would drop the
// dot of İ.
func Lower(word string) string { return strings.ToLower(strings.ReplaceAll(word, "İ", "i\u0307")) }

// fold case-folds word or, with lowercase, converts it to lower case. It may modify word in place.
func fold(word []byte, lowercase bool) []byte {
	for i, c := range word {
		switch {
		case c >= utf8.RuneSelf && lowercase && utf8.Valid(word):
			return []byte(Lower(string(word)))
		case c >= utf8.RuneSelf:
			return cases.Fold().Bytes(word)
		case 'A' <= c && c <= 'Z':
			word[i] = c + 'a' - 'A'
		}
	}
	return word
}
