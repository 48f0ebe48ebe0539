// Package schema is the definition of a search index: which keys it covers and which of their fields it indexes, as
// FT.CREATE gives them. A Schema never changes once it is parsed, so any goroutine may read it.
package schema

import (
	"slices"
	"strings"
)

// Schema defines one index.
type Schema struct {
	Name string
	// JSON is true if the index covers JSON documents, and false if it covers hashes.
	JSON bool
	// Prefixes holds the prefixes of the keys that the index covers. It is never empty; the prefix "" covers every key.
	Prefixes        []string
	SkipInitialScan bool
	// KeepsKeys is true if the index takes over the keys of the index that it replaces, instead of scanning the database.
	// See keepingWords.
	KeepsKeys bool
	Fields    []*Field

	// Score multiplies the relevance of a document that has no number in ScoreField.
	Score float64
	// ScoreField names the hash field or JSON path that holds each document's score (SCORE_FIELD), or is empty.
	ScoreField string

	// Hints are the options that only save memory in RediSearch: MAXTEXTFIELDS, NOFIELDS, NOFREQS and NOHL. They are
	// reported and do not change what is indexed, but NOHL makes HIGHLIGHT and SUMMARIZE fail.
	Hints []string

	// Language is the name of the stemmer, in lower case. It and the next four settings apply to all TEXT fields.
	Language    string
	Punctuation string
	StopWords   []string
	MinStemSize int
	// Offsets is true if the positions of words are kept, which phrases, SLOP and INORDER need.
	Offsets bool

	// Words holds the arguments of an FT.CREATE that defines this schema. It is the form that is stored and replicated.
	Words []string

	byAlias map[string]*Field
	// noStem is true if NOSTEM was given for the whole index. Every TEXT field then has NoStem.
	noStem bool
}

// Type is the type of a field.
type Type uint8

// The field types.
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

// NoSeparator is the Separator of a TAG field whose values are not split. It is the zero byte, which text does not
// contain.
const NoSeparator = 0

// Field is one indexed field.
type Field struct {
	// Number is the field's index in Schema.Fields.
	Number int
	// Identifier is the name of the field in a hash, or its JSON path.
	Identifier string
	// Alias is the field's name in queries, unique within the schema. Without AS it equals Identifier.
	Alias string
	Type  Type

	// Sortable (SORTABLE) speeds up sorting by long values; any field can be sorted by without it. When the module runs as
	// RediSearch, it also makes the order ignore case, unless Unnormalized (UNF) is set.
	Sortable, Unnormalized bool
	// NoIndex keeps queries from matching the field's values. Results can still be sorted by it.
	NoIndex bool
	// IndexMissing allows ismissing() on the field.
	IndexMissing bool
	// IndexEmpty allows a query to match the empty string.
	IndexEmpty bool
	// Suffixes is set by WITHSUFFIXTRIE. On a TAG field it has no effect, except that FT.INFO reports it.
	Suffixes bool

	// Separator splits the value of a TAG field into tags. With NoSeparator the value is one tag.
	Separator     byte
	CaseSensitive bool

	// TextNumber is the position of a TEXT field among the TEXT fields, and so its bit in a mask of fields.
	TextNumber int
	NoStem     bool
	// Weight is how much each occurrence of a word in a TEXT field counts towards relevance. The default is 1.
	Weight float64

	Vector VectorOptions
}

// VectorOptions are the parameters of a VECTOR field.
type VectorOptions struct {
	// HNSW is true for the algorithm HNSW, and false for FLAT.
	HNSW       bool
	Dimensions int
	// Element is FLOAT32, FLOAT64, FLOAT16 or BFLOAT16.
	Element string
	// Metric is L2, IP or COSINE.
	Metric string

	// M, EFConstruction and EFRuntime apply only to HNSW.
	M, EFConstruction, EFRuntime int
	// Epsilon is how far beyond its radius a range query walks the graph, as a share of the radius.
	Epsilon float64
	// InitialCap and BlockSize have no effect, except that FT.INFO reports them. Memory grows as vectors are added.
	InitialCap, BlockSize int
}

// Field returns the field with the given alias, or nil.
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

// HashTag returns the hash tag of name, which decides its cluster slot, or "" if name has none.
func HashTag(name string) string {
	_, rest, _ := strings.Cut(name, "{")
	if tag, _, closed := strings.Cut(rest, "}"); closed {
		return tag
	}
	return ""
}
