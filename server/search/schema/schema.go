// Package schema is the definition of a search index: which keys it covers and which of their fields it indexes, as
// FT.CREATE gives them. A Schema never changes once it is parsed, so any goroutine may read it.
package schema

import "strings"

// Schema defines one index.
type Schema struct {
	Name            string
	JSON            bool     // it covers JSON documents, not hashes
	Prefixes        []string // of the keys that it covers; never empty, and "" covers all
	SkipInitialScan bool
	Fields          []*Field

	// The settings of all TEXT fields.
	Punctuation string
	StopWords   []string
	MinStemSize int
	Offsets     bool // positions of words are kept

	// Words are the arguments that it was parsed from. They are its stored form.
	Words []string

	byAlias map[string]*Field
}

// Type is the type of a field.
type Type uint8

// The types.
const (
	Tag Type = iota + 1
	Numeric
	Text
	Vector
)

// String is the type's word in FT.CREATE.
func (t Type) String() string {
	return [...]string{Tag: "TAG", Numeric: "NUMERIC", Text: "TEXT", Vector: "VECTOR"}[t]
}

// Field is one indexed field.
type Field struct {
	Number     int    // its place in Schema.Fields
	Identifier string // the field of the hash, or the JSON path
	Alias      string // its name in queries
	Type       Type

	Separator     byte // of tags
	CaseSensitive bool

	TextNumber int // its place among the TEXT fields
	NoStem     bool
	Suffixes   bool

	Vector VectorOptions
}

// VectorOptions are the parameters of a VECTOR field.
type VectorOptions struct {
	HNSW       bool // else FLAT
	Dimensions int
	Metric     string // L2, IP or COSINE

	M, EFConstruction, EFRuntime int // of HNSW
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

// HashTag returns the part of a name that decides its slot in a cluster, or "" if all of it does.
func HashTag(name string) string {
	_, rest, _ := strings.Cut(name, "{")
	if tag, _, closed := strings.Cut(rest, "}"); closed {
		return tag
	}
	return ""
}
