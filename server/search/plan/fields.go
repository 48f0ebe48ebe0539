// Package plan joins the indexes of a schema's fields. It applies changes of documents to all of them, and evaluates
// a query across them.
package plan

import (
	"iter"
	"math"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/geo"
	"valkey/server/search/numeric"
	"valkey/server/search/offheap"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
	"valkey/store/mem"
)

// ArenaBytes is the address space of one arena of an index. A thousand indexes, with two arenas each, fit into half of
// what a process has.
const ArenaBytes = 32 << 30

// Fields are the indexes of all fields of a schema. Apply, Link and Close need them alone; the other methods may run
// beside each other.
type Fields struct {
	schema   *schema.Schema
	arena    *mem.Arena             // of tags, numbers, places and sort keys
	all      *roaring.Bitmap        // every document, also one without any field
	fields   []field                // by number
	text     *text.Index            // of all TEXT fields
	scores   offheap.Array[float32] // by document, if the schema has a ScoreField
	failures int
	starved  roaring.Bitmap // documents of which a value is left out for lack of memory

	// Kept for reuse by Apply.
	values, texts [][]byte
	numbers       []float64
	points        []geo.Point
}

// field has the index of its type, unless that is TEXT.
type field struct {
	tags    *tag.Index
	numbers *numeric.Index
	vectors *vectors
	places  *geo.Index

	sortKeys sortKeys       // of TAG and TEXT
	missing  roaring.Bitmap // with INDEXMISSING
	empty    roaring.Bitmap // of TEXT with INDEXEMPTY
}

// New returns empty indexes. The lexer is that of the schema's TEXT fields; the allowance is mem.Options'.
func New(s *schema.Schema, lexer *text.Lexer, allowance func() int) (*Fields, error) {
	arena, err := mem.New(mem.Options{ReserveBytes: ArenaBytes, Allowance: allowance})
	if err != nil {
		return nil, err
	}
	n := len(s.Fields)
	x := &Fields{schema: s, arena: arena, all: roaring.New(), fields: make([]field, n), values: make([][]byte, n)}
	if s.ScoreField != "" {
		x.values = append(x.values, nil)
	}
	var texts []text.Field
	for _, f := range s.Fields {
		if f.Type == schema.Text {
			texts = append(texts, text.Field{NoStem: f.NoStem, Suffixes: f.Suffixes, Weight: f.Weight})
		}
	}
	x.texts = make([][]byte, len(texts))
	x.text = text.New(text.Options{
		Lexer: lexer, Fields: texts, Language: text.Language(s.Language), MinStemSize: s.MinStemSize,
		NoOffsets: !s.Offsets, Allowance: allowance,
	})
	for _, f := range s.Fields {
		if err := x.open(f); err != nil {
			x.Close()
			return nil, err
		}
	}
	return x, nil
}

// open makes the index of a field.
func (x *Fields) open(f *schema.Field) (err error) {
	index := &x.fields[f.Number]
	index.sortKeys = newSortKeys(x.arena, f)
	switch f.Type {
	case schema.Tag:
		index.tags = tag.New(x.arena, f.Separator, f.CaseSensitive)
		index.tags.KeepEmpty = f.IndexEmpty
	case schema.Numeric:
		index.numbers = numeric.New(x.arena)
	case schema.Geo:
		index.places = geo.New(x.arena)
	case schema.Vector:
		index.vectors, err = newVectors(x.schema, f)
	case schema.Text:
	}
	return err
}

// Close gives the memory back. Nothing may be called afterwards.
func (x *Fields) Close() {
	for i := range x.fields {
		f := &x.fields[i]
		f.sortKeys.column.Free()
		if f.vectors != nil {
			f.vectors.close()
		}
	}
	x.text.Close()
	x.scores.Free()
	_ = x.arena.Close() // unmapping what was mapped does not fail
}

// Unlinked returns how many vectors are not in their graphs yet.
func (x *Fields) Unlinked() (n int) {
	for i := range x.fields {
		if v := x.fields[i].vectors; v != nil {
			n += v.index.Unlinked()
		}
	}
	return n
}

// Link inserts one vector into its graph, and reports whether more of them wait.
func (x *Fields) Link() (more bool) {
	for i := range x.fields {
		if v := x.fields[i].vectors; v != nil && v.index.Link() {
			return true
		}
	}
	return false
}

// TagValues yields the different tags of a TAG field in order, each valid until the next.
func (x *Fields) TagValues(f *schema.Field) iter.Seq[[]byte] { return x.fields[f.Number].tags.Values() }

// Similar returns the words of all TEXT fields that are at most so many edits from one.
func (x *Fields) Similar(word string, distance int, limits text.Limits) ([]text.Suggestion, error) {
	return x.text.Similar(word, distance, math.MaxUint64, limits)
}

// Documents yields the numbers of all documents.
func (x *Fields) Documents(yield func(uint32) bool) { x.all.Iterate(yield) }
