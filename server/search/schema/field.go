package schema

import (
	"cmp"
	"fmt"
	"strings"

	"valkey/server/search/text"
)

// fields reads what follows SCHEMA.
func (p *parser) fields() error {
	if !p.More() {
		return errNoField
	}
	s, texts, identifiers := p.s, 0, map[string]bool{}
	for p.More() {
		identifier, _ := p.Next()
		f := &Field{Number: len(s.Fields), Identifier: identifier, Alias: identifier}
		if err := p.field(f); err != nil {
			return errField(identifier, err)
		}
		switch {
		case identifiers[identifier]:
			return errDuplicate(identifier)
		case s.byAlias[f.Alias] != nil:
			return errAliasTaken(f.Alias)
		case f.Type == Text:
			f.TextNumber = texts
			texts++
		}
		s.Fields, s.byAlias[f.Alias], identifiers[identifier] = append(s.Fields, f), f, true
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
	if i := strings.IndexAny(f.Alias, text.DefaultPunctuation); i >= 0 {
		return errAlias(f.Alias, f.Alias[i])
	}
	word, err := p.OneOf("TAG", "NUMERIC", "TEXT", "VECTOR")
	switch word {
	case "TAG":
		f.Type, err = Tag, p.tag(f)
	case "NUMERIC":
		f.Type, err = Numeric, nameLength(f, "numeric", p.limits.NumberNameBytes)
	case "TEXT":
		f.Type, err = Text, p.text(f)
	case "VECTOR":
		f.Type, err = Vector, p.vector(&f.Vector)
	}
	if p.Take("SORTABLE") { // every field is
		p.Take("UNF")
	}
	return err
}

func nameLength(f *Field, kind string, most int) error {
	return InRange(len(f.Identifier), 0, most, fmt.Sprintf("A %s field can have a maximum length of %d.", kind, most))
}

func (p *parser) tag(f *Field) error {
	f.Separator = ','
	for {
		switch {
		case p.Take("CASESENSITIVE"):
			f.CaseSensitive = true
		case p.Take("SEPARATOR"):
			word, err := p.Next()
			if err != nil {
				return ValueError("SEPARATOR", err)
			}
			if len(word) != 1 {
				return errSeparator(word)
			}
			f.Separator = word[0]
		default:
			return nameLength(f, "tag", p.limits.TagNameBytes)
		}
	}
}

func (p *parser) text(f *Field) error {
	f.NoStem = p.noStem
	for {
		switch {
		case p.Take("NOSTEM"):
			f.NoStem = true
		case p.Take("WITHSUFFIXTRIE"):
			f.Suffixes = true
		case p.Take("NOSUFFIXTRIE"):
			f.Suffixes = false
		case p.Take("WEIGHT"):
			if word, _ := p.Next(); !isOne(word) {
				return errWeight
			}
		default:
			return nil
		}
	}
}

// The defaults of a VECTOR field.
const (
	defaultInitialCap     = 10 << 10
	defaultBlockSize      = 1024
	defaultM              = 16
	defaultEFConstruction = 200
	defaultEFRuntime      = 10
)

func (p *parser) vector(v *VectorOptions) error {
	algorithm, err := p.OneOf("HNSW", "FLAT")
	if err != nil {
		return err
	}
	words, whole, err := p.List()
	if err != nil {
		return err
	}
	if !whole {
		return errVectorCount(p.Words[p.At-1], algorithm, p.Left())
	}
	*v = VectorOptions{
		HNSW: algorithm == "HNSW", Dimensions: -1, InitialCap: defaultInitialCap, BlockSize: defaultBlockSize,
		M: defaultM, EFConstruction: defaultEFConstruction, EFRuntime: defaultEFRuntime,
	}
	numbers := map[string]*int{"DIM": &v.Dimensions, "INITIAL_CAP": &v.InitialCap}
	if v.HNSW {
		numbers["M"], numbers["EF_CONSTRUCTION"], numbers["EF_RUNTIME"] = &v.M, &v.EFConstruction, &v.EFRuntime
	} else {
		numbers["BLOCK_SIZE"] = &v.BlockSize
	}
	elements := ""
	for args := (Args{Words: words}); args.More(); {
		word, _ := args.Next()
		switch option := strings.ToUpper(word); {
		case option == "TYPE":
			elements, err = args.OneOf("FLOAT32")
		case option == "DISTANCE_METRIC":
			v.Metric, err = args.OneOf("L2", "IP", "COSINE")
		case numbers[option] != nil:
			*numbers[option], err = args.Int()
		default:
			return errUnexpected(word)
		}
		if err != nil {
			return ValueError(word, err)
		}
	}
	switch {
	case v.Dimensions < 0:
		return errNoDimensions
	case elements == "":
		return errNoType
	case v.Metric == "":
		return errNoMetric
	}
	return v.check(p.limits)
}

func (v *VectorOptions) check(l Limits) error {
	err := cmp.Or(
		InRange(v.Dimensions, 1, l.Dimensions, fmt.Sprintf(
			"The dimensions value must be a positive integer greater than 0 and less than or equal to %d.", l.Dimensions)),
		Positive("INITIAL_CAP", v.InitialCap, capacityMax),
		Positive("BLOCK_SIZE", v.BlockSize, capacityMax),
	)
	if err != nil || !v.HNSW {
		return err
	}
	most := min(l.M, MMax)
	return cmp.Or(
		InRange(v.M, 2, most, fmt.Sprintf("M must be a positive integer greater than 2 and cannot exceed %d.", most)),
		Positive("EF_CONSTRUCTION", v.EFConstruction, l.EFConstruction),
		Positive("EF_RUNTIME", v.EFRuntime, l.EFRuntime),
	)
}
