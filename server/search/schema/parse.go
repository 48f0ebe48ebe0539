package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"valkey/server/search/text"
)

const defaultMinStemSize = 4

// keepingWords encodes Schema.KeepsKeys in a stored definition, directly after the index name. It is an ordinary option
// given twice, so that the flag reaches files, replicas and other shards in a form that every release can parse.
var keepingWords = []string{"SKIPINITIALSCAN", "SKIPINITIALSCAN"}

// Parse reads the arguments of FT.CREATE, from the name of the index on.
func Parse(words []string, limits Limits) (*Schema, error) {
	p := parser{Args: Args{Words: words}, limits: limits, s: &Schema{
		Punctuation: text.DefaultPunctuation, StopWords: text.DefaultStopWords(),
		Score: 1, Language: "english", MinStemSize: defaultMinStemSize, Offsets: true, byAlias: map[string]*Field{},
	}}
	var err error
	if p.s.Name, err = p.Next(); err != nil {
		return nil, err
	}
	p.s.KeepsKeys = slices.Equal(words[1:min(1+len(keepingWords), len(words))], keepingWords)
	for !p.Take("SCHEMA") {
		if err := p.option(); err != nil {
			return nil, err
		}
	}
	if err := p.checkOptions(); err != nil {
		return nil, err
	}
	p.s.Words = slices.Clone(words[:p.At])
	if err := p.fields(); err != nil {
		return nil, err
	}
	return p.s, nil
}

// Alter returns a copy of s with additional fields, given in the syntax that follows SCHEMA. The copy's Words define
// the whole new schema. If scan is false, keys that the index has skipped stay out of it.
func (s *Schema) Alter(fields []string, scan bool, limits Limits) (*Schema, error) {
	if len(fields) == 0 {
		return nil, errNoField
	}
	p := parser{Args: Args{Words: fields}, limits: limits, s: new(*s)}
	p.s.Words = slices.Clone(s.Words)
	switch {
	case scan && s.KeepsKeys:
		p.s.Words = slices.Delete(p.s.Words, 1, 1+len(keepingWords))
	case !scan && s.SkipInitialScan && !s.KeepsKeys:
		p.s.Words = slices.Insert(p.s.Words, 1, keepingWords...)
	}
	p.s.Fields = slices.Clone(s.Fields)
	p.s.byAlias = maps.Clone(s.byAlias)
	if err := p.fields(); err != nil {
		return nil, err
	}
	// Check that the stored form parses to the same fields: the first new word could be mistaken for an option of the last
	// old field.
	stored, err := Parse(p.s.Words, Widest)
	if err != nil || !slices.EqualFunc(stored.Fields, p.s.Fields, func(a, b *Field) bool { return *a == *b }) {
		return nil, errUnexpected(fields[0])
	}
	return stored, nil
}

type parser struct {
	Args
	limits Limits
	s      *Schema

	// hasSeparator is true if the field read last has a SEPARATOR option.
	hasSeparator bool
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
		return badArguments(option, p.language())
	case "SCORE":
		s.Score, err = p.Float(1)
		return badArguments(option, err)
	case "SCORE_FIELD":
		s.ScoreField, err = p.Next()
		return badArguments(option, err)
	case "MAXTEXTFIELDS", "NOFIELDS", "NOFREQS", "NOHL":
		s.Hints = append(s.Hints, option)
	case "INDEXALL": // INDEXALL is ignored: a negation or "*" never needs a scan of the keys in this implementation.
		_, err = p.OneOf("ENABLE", "DISABLE")
		return badArguments(option, err)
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
		s.noStem = true
	case "FILTER", "LANGUAGE_FIELD", "PAYLOAD_FIELD", "TEMPORARY":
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

func (p *parser) language() error {
	word, err := p.Next()
	language, ok := text.ParseLanguage(word)
	if err == nil && !ok {
		return errUnknown(word)
	}
	p.s.Language = string(language)
	return err
}

func (p *parser) stopWords() error {
	list, whole, err := p.List()
	if err == nil && !whole {
		return errStopWords
	}
	p.s.StopWords = list
	return err
}

// checkOptions validates the index-wide options. Unless the limits are Lenient, every prefix must have the same hash
// tag as the index name, which confines a tagged index to one slot.
func (p *parser) checkOptions() error {
	s := p.s
	tag := HashTag(s.Name)
	otherTag := slices.ContainsFunc(s.Prefixes, func(prefix string) bool { return HashTag(prefix) != tag })
	switch {
	case s.Punctuation == "":
		return errPunctuation
	case p.limits.Lenient:
	case tag != "" && len(s.Prefixes) == 0:
		return errNoTaggedPrefix
	case tag != "" && otherTag:
		return errOtherTag
	case otherTag:
		return errTaggedPrefix
	}
	if len(s.Prefixes) == 0 {
		s.Prefixes = []string{""}
	}
	return nil
}
