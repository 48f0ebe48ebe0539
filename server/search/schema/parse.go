package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/server/search/text"
)

const defaultMinStemSize = 4

// Parse reads the arguments of FT.CREATE, from the name of the index on. The schema keeps words.
func Parse(words []string, limits Limits) (*Schema, error) {
	p := parser{Args: Args{Words: words}, limits: limits, s: &Schema{
		Words: words, Punctuation: text.DefaultPunctuation, StopWords: text.DefaultStopWords(),
		MinStemSize: defaultMinStemSize, Offsets: true, byAlias: map[string]*Field{},
	}}
	var err error
	if p.s.Name, err = p.Next(); err != nil {
		return nil, err
	}
	for !p.Take("SCHEMA") {
		if err := p.option(); err != nil {
			return nil, err
		}
	}
	if err := p.checkOptions(); err != nil {
		return nil, err
	}
	if err := p.fields(); err != nil {
		return nil, err
	}
	return p.s, nil
}

type parser struct {
	Args
	limits Limits
	s      *Schema
	noStem bool // for every TEXT field
}

// option reads one option of the index as a whole.
func (p *parser) option() error {
	word, err := p.Next()
	if err != nil {
		return err
	}
	s := p.s
	switch option := strings.ToUpper(word); option {
	case "ON":
		word, err = p.OneOf("HASH", "JSON")
		s.JSON = word == "JSON"
		return badArguments(option, err)
	case "PREFIX":
		return p.prefixes()
	case "LANGUAGE":
		_, err = p.OneOf("ENGLISH")
		return badArguments(option, err)
	case "SCORE":
		return p.score()
	case "PUNCTUATION":
		s.Punctuation, err = p.Next()
		return ValueError(option, err)
	case "STOPWORDS":
		return ValueError(option, p.stopWords())
	case "MINSTEMSIZE":
		if s.MinStemSize, err = p.Int(); err == nil && s.MinStemSize == 0 {
			err = errStemSize
		}
		return ValueError(option, err)
	case "SKIPINITIALSCAN":
		s.SkipInitialScan = true
	case "WITHOFFSETS", "NOOFFSETS":
		s.Offsets = option == "WITHOFFSETS"
	case "NOSTOPWORDS":
		s.StopWords = nil
	case "NOSTEM":
		p.noStem = true
	case "FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD":
		return errUnsupported(option)
	default:
		return errNoSchema(word)
	}
	return nil
}

func (p *parser) prefixes() error {
	list, whole, err := p.List()
	switch {
	case err != nil:
		return badArguments("PREFIX", err)
	case !whole:
		return badArguments("PREFIX", errBounds(p.Words[p.At-1]))
	}
	p.s.Prefixes = list
	return InRange(len(list), 0, p.limits.Prefixes,
		fmt.Sprintf("Number of prefixes (%d) exceeds the maximum allowed (%d)", len(list), p.limits.Prefixes))
}

func (p *parser) score() error {
	word, err := p.Next()
	if err == nil && !isOne(word) {
		return errScore(word)
	}
	return badArguments("SCORE", err)
}

func isOne(word string) bool {
	f, err := strconv.ParseFloat(word, 64)
	return err == nil && f == 1
}

func (p *parser) stopWords() error {
	list, whole, err := p.List()
	if err == nil && !whole {
		return errStopWords
	}
	p.s.StopWords = list
	return err
}

// checkOptions holds an index with a hash tag in its name to keys of that slot.
func (p *parser) checkOptions() error {
	s := p.s
	tag := HashTag(s.Name)
	otherTag := slices.ContainsFunc(s.Prefixes, func(prefix string) bool { return HashTag(prefix) != tag })
	switch {
	case s.Punctuation == "":
		return errPunctuation
	case tag != "" && len(s.Prefixes) == 0:
		return errNoTaggedPrefix
	case tag != "" && otherTag:
		return errOtherTag
	case otherTag:
		return errTaggedPrefix
	case len(s.Prefixes) == 0:
		s.Prefixes = []string{""}
	}
	return nil
}
