package text

import (
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
)

// DefaultPunctuation separates words, besides spaces and control characters. It stands for Unicode's punctuation too.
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

// NewLowercaseLexer is NewLexer for words that are compared as in RediSearch; see Lower. There the default punctuation
// has the backquote too.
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

// Extent is where a word stands in a text, in bytes.
type Extent struct{ Start, End int }

// Words yields the folded words of a text but for the stop words, each valid until the next.
//
// A backslash makes the ASCII punctuation behind it part of the word. Before any other byte it is dropped, and ends the
// word if it is punctuation itself.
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

// nextWord appends the word that begins at an index, which may be empty, and returns where the next may begin.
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

// Lower puts UTF-8 into lower case letter by letter, so ß is not ss. strings.ToLower alone would drop the dot of İ.
func Lower(word string) string { return strings.ToLower(strings.ReplaceAll(word, "İ", "i\u0307")) }

// fold may overwrite the word.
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
