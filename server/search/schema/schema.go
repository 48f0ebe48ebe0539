// Package schema is the definition of a search index: which keys it covers and which of their fields it indexes, as
// FT.CREATE gives them. A Schema never changes once it is parsed, so any goroutine may read it.
package schema

import (
	"slices"
	"strings"
)

// Schema defines one index.
type Schema struct {
	Name            string
	JSON            bool     // it covers JSON documents, not hashes
	Prefixes        []string // of the keys that it covers; never empty, and "" covers all
	SkipInitialScan bool
	Fields          []*Field

	// Score multiplies the relevance of a document that has no number in ScoreField.
	Score float64
	// ScoreField names a field of the hash or a JSON path, or is empty.
	ScoreField string

	// Hints are the options that only save memory in RediSearch: MAXTEXTFIELDS, NOFIELDS, NOFREQS and NOHL. They are
	// reported and change nothing.
	Hints []string

	// The settings of all TEXT fields.
	Language    string // in lower case
	Punctuation string
	StopWords   []string
	MinStemSize int
	Offsets     bool // positions of words are kept

	// Words are the arguments of an FT.CREATE that defines it. They are its stored form.
	Words []string

	byAlias map[string]*Field
	noStem  bool // for every TEXT field
}

// Type is the type of a field.
type Type uint8

// The types.
const (
	Tag Type = iota + 1
	Numeric
	Text
	Vector
	Geo
)

// String is the type's word in FT.CREATE.
func (t Type) String() string {
	return [...]string{Tag: "TAG", Numeric: "NUMERIC", Text: "TEXT", Vector: "VECTOR", Geo: "GEO"}[t]
}

// NoSeparator is the Separator of tags that are not split: a byte that texts do not have.
const NoSeparator = 0

// Field is one indexed field.
type Field struct {
	Number     int    // its place in Schema.Fields
	Identifier string // the field of the hash, or the JSON path
	Alias      string // its name in queries
	Type       Type

	// Every field can be sorted by. Sortable makes that quick for longer values and, under Redis's name, blind to case
	// unless Unnormalized.
	Sortable, Unnormalized bool
	NoIndex                bool // no query matches it
	IndexMissing           bool // ismissing() may ask for it
	IndexEmpty             bool // a query may ask for the empty string
	Suffixes               bool // WITHSUFFIXTRIE, of a TEXT or TAG field

	Separator     byte // of tags; NoSeparator for none
	CaseSensitive bool

	TextNumber int // its place among the TEXT fields
	NoStem     bool
	Weight     float64 // what an occurrence of a word counts

	Vector VectorOptions
}

// VectorOptions are the parameters of a VECTOR field.
type VectorOptions struct {
	HNSW       bool // else FLAT
	Dimensions int
	Element    string // FLOAT32, FLOAT64, FLOAT16 or BFLOAT16
	Metric     string // L2, IP or COSINE

	M, EFConstruction, EFRuntime int     // of HNSW
	Epsilon                      float64 // how far beyond its radius a range query walks the graph, as a share of it
	// InitialCap and BlockSize are only reported: memory grows with the vectors.
	InitialCap, BlockSize int
}

// Field returns the field that has an alias, or nil.
func (s *Schema) Field(alias string) *Field { return s.byAlias[alias] }

// HasText reports whether any field is of type TEXT.
func (s *Schema) HasText() bool {
	for _, f := range s.Fields {
		if f.Type == Text {
			return true
		}
	}
	return false
}

// Covers reports whether a key has one of the prefixes.
func (s *Schema) Covers(key []byte) bool {
	for _, p := range s.Prefixes {
		if len(key) >= len(p) && string(key[:len(p)]) == p {
			return true
		}
	}
	return false
}

// SlotTag returns the hash tag that the name of the index and all of its keys have, or "" if there is none.
func (s *Schema) SlotTag() string {
	tag := HashTag(s.Name)
	if slices.ContainsFunc(s.Prefixes, func(prefix string) bool { return HashTag(prefix) != tag }) {
		return ""
	}
	return tag
}

// HashTag returns the part of a name that decides its slot in a cluster, or "" if all of it does.
func HashTag(name string) string {
	_, rest, _ := strings.Cut(name, "{")
	if tag, _, closed := strings.Cut(rest, "}"); closed {
		return tag
	}
	return ""
}
