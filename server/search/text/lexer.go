package text

import (
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/english"
	"golang.org/x/text/cases"
)

// DefaultPunctuation separates words, besides spaces and control characters.
const DefaultPunctuation = `,.<>{}[]"':;!@#$%^&*()-+=~/\|?`

// DefaultStopWords returns the words that are not indexed unless a schema names others.
func DefaultStopWords() []string {
	return strings.Fields(`a is the an and are as at be but by for if in into it no not of on or such that their then
		there these they this to was will with`)
}

// Lexer splits text into words. It never changes, so any goroutine may use it.
type Lexer struct {
	punctuation [256]bool
	stopWords   map[string]bool
}

// NewLexer returns a lexer for which each byte of punctuation separates words.
func NewLexer(punctuation string, stopWords []string) *Lexer {
	const del = 0x7f
	l := &Lexer{stopWords: make(map[string]bool, len(stopWords))}
	for c := range l.punctuation {
		l.punctuation[c] = c <= ' ' || c == del || strings.IndexByte(punctuation, byte(c)) >= 0
	}
	for _, word := range stopWords {
		l.stopWords[Fold(word)] = true
	}
	return l
}

// IsPunctuation reports whether a byte separates words.
func (l *Lexer) IsPunctuation(c byte) bool { return l.punctuation[c] }

// IsStopWord reports whether a folded word is left out of the index.
func (l *Lexer) IsStopWord(folded string) bool { return l.stopWords[folded] }

// words yields the folded words of a text but for the stop words, each valid until the next.
//
// A backslash makes the punctuation behind it part of the word. Before any other byte it is dropped, and ends the word
// if it is punctuation itself.
func (l *Lexer) words(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		word := make([]byte, 0, 64)
		for i := 0; i <= len(text); i++ {
			if i < len(text) {
				escapes := text[i] == '\\' && i+1 < len(text) && (l.punctuation[text[i+1]] || !l.punctuation['\\'])
				if escapes {
					i++
				}
				if escapes || !l.punctuation[text[i]] {
					word = append(word, text[i])
					continue
				}
			}
			if word = fold(word); len(word) > 0 && !l.stopWords[string(word)] && !yield(word) {
				return
			}
			word = word[:0]
		}
	}
}

// Fold returns a word in the case in which it is indexed: Unicode's full case folding.
func Fold(word string) string { return string(fold([]byte(word))) }

// fold may overwrite the word.
func fold(word []byte) []byte {
	for i, c := range word {
		switch {
		case c >= utf8.RuneSelf:
			return cases.Fold().Bytes(word)
		case 'A' <= c && c <= 'Z':
			word[i] = c + 'a' - 'A'
		}
	}
	return word
}

// stem returns the English stem of a folded word.
func stem(word string) string {
	if len(word) > stemBytesMax || !utf8.ValidString(word) {
		return word
	}
	env := snowballstem.NewEnv(word)
	english.Stem(env)
	return env.Current()
}
