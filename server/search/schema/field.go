package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"valkey/server/search/text"
)

// fields reads what follows SCHEMA.
func (p *parser) fields() error {
	if !p.More() {
		return errNoField
	}
	s, texts := p.s, 0
	for _, f := range s.Fields {
		if f.Type == Text {
			texts++
		}
	}
	for p.More() {
		start := p.At
		identifier, _ := p.Next()
		f := &Field{Number: len(s.Fields), Identifier: identifier, Alias: identifier}
		if err := p.field(f); err != nil {
			return errField(identifier, err)
		}
		s.Words = append(s.Words, p.Words[start:p.At]...)
		if f.Type == Tag && s.JSON && p.limits.WholeJSONTags && !p.hasSeparator {
			f.Separator, s.Words = NoSeparator, append(s.Words, "SEPARATOR", string(rune(NoSeparator)))
		}
		switch other := s.byAlias[f.Alias]; {
		case other != nil && other.Identifier == identifier:
			return errDuplicate(identifier)
		case other != nil:
			return errAliasTaken(f.Alias)
		case f.Type == Text:
			f.TextNumber = texts
			texts++
		}
		s.Fields, s.byAlias[f.Alias] = append(s.Fields, f), f
		const tooMany = "The maximum number of %s cannot exceed %d."
		if err := cmp.Or(
			InRange(len(s.Fields), 0, p.limits.Fields, fmt.Sprintf(tooMany, "attributes", p.limits.Fields)),
			InRange(texts, 0, TextFieldsMax, fmt.Sprintf(tooMany, "text fields", TextFieldsMax)),
		); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) field(f *Field) (err error) {
	if p.Take("AS") {
		if f.Alias, err = p.Next(); err != nil {
			return badArguments("AS", err)
		}
	}
	if i := strings.IndexAny(f.Alias, text.DefaultPunctuation); i >= 0 && !p.limits.Lenient {
		return errAlias(f.Alias, f.Alias[i])
	}
	p.hasSeparator = false
	word, err := p.OneOf(typeWords...)
	switch word {
	case "TAG":
		f.Type = Tag
		f.Separator = ','
		err = nameLength(f, "tag", p.limits.TagNameBytes)
	case "NUMERIC":
		f.Type, err = Numeric, nameLength(f, "numeric", p.limits.NumberNameBytes)
	case "TEXT":
		f.Type = Text
		f.NoStem = p.s.noStem
		f.Weight = 1
	case "VECTOR":
		f.Type, err = Vector, p.vector(&f.Vector)
	case "GEO":
		f.Type = Geo
	}
	for taken := true; taken && err == nil && p.More() && !p.atIdentifier(); {
		taken, err = p.fieldOption(f)
	}
	return err
}

var typeWords = []string{"TAG", "NUMERIC", "TEXT", "VECTOR", "GEO"}

// atIdentifier reports whether the next word is the identifier of a new field, even if it is spelled like an option. An
// identifier is followed by an odd number of words that are spelled like a type or AS: its own, plus two for each
// further name that is spelled that way. So "weight NUMERIC" is a field, and "SORTABLE text TEXT" is an option and a
// field.
func (p *parser) atIdentifier() bool {
	behind := Args{Words: p.Words[p.At+1:]}
	for behind.Take("AS") || slices.ContainsFunc(typeWords, behind.Take) {
		continue
	}
	return behind.At%2 == 1
}

func nameLength(f *Field, kind string, most int) error {
	return InRange(len(f.Identifier), 0, most, fmt.Sprintf("A %s field can have a maximum length of %d.", kind, most))
}

// fieldOption reads the next word if it is an option of the field, and reports whether it was.
func (p *parser) fieldOption(f *Field) (taken bool, err error) {
	isTag, isText := f.Type == Tag, f.Type == Text
	switch {
	case p.Take("SORTABLE"):
		f.Sortable = true
	case p.Take("UNF"):
		f.Unnormalized = true
	case p.Take("NOINDEX"):
		f.NoIndex = true
	case p.Take("INDEXMISSING"):
		f.IndexMissing = true
	case (isTag || isText) && p.Take("INDEXEMPTY"):
		f.IndexEmpty = true
	case (isTag || isText) && p.Take("WITHSUFFIXTRIE"):
		f.Suffixes = true
	case isTag && p.Take("CASESENSITIVE"):
		f.CaseSensitive = true
	case isTag && p.Take("SEPARATOR"):
		f.Separator, err = p.separator()
		p.hasSeparator = true
	case isText && p.Take("NOSUFFIXTRIE"):
		f.Suffixes = false
	case isText && p.Take("NOSTEM"):
		f.NoStem = true
	case isText && p.Take("WEIGHT"):
		f.Weight, err = p.Float(WeightMax)
		err = ValueError("WEIGHT", err)
	case isText && p.Take("PHONETIC"):
		err = errUnsupported("PHONETIC")
	default:
		return false, nil
	}
	return true, err
}

func (p *parser) separator() (byte, error) {
	switch word, err := p.Next(); {
	case err != nil:
		return 0, ValueError("SEPARATOR", err)
	case len(word) != 1:
		return 0, errSeparator(word)
	default:
		return word[0], nil
	}
}
