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

// ArenaBytes is the address space that one arena of an index reserves. A thousand indexes, with two arenas each, fit
// into half of a process's address space.
const ArenaBytes = 32 << 30

// Fields holds the indexes of all fields of a schema. Apply, Link and Close need exclusive access; the other methods
// may run concurrently.
type Fields struct {
	// DropsMalformed makes Apply leave out the whole document if one of its values is malformed, as RediSearch does. It
	// must be set before the first Apply.
	DropsMalformed bool
	// NotesSplits makes Apply record where it splits text differently from RediSearch; see Splits. It must be set before
	// the first Apply.
	NotesSplits bool

	schema *schema.Schema
	// arena holds the tags, numbers, points and sort keys. Text and vectors have memory of their own.
	arena *mem.Arena
	// all holds the id of every document, including those that have none of the fields.
	all *roaring.Bitmap
	// fields is indexed by schema.Field.Number.
	fields []field
	// text is the one index that all TEXT fields share. It exists even if the schema has none.
	text   *text.Index
	lexer  *text.Lexer
	splits text.Splits
	// scores maps a document id to the document's own score. It is empty unless the schema has a ScoreField.
	scores   offheap.Array[float32]
	failures int
	// starved holds the documents that had a value left out for lack of memory. Searches fail while it is not empty.
	starved roaring.Bitmap

	// values, texts, numbers and points are buffers that Apply reuses.
	values, texts [][]byte
	numbers       []float64
	points        []geo.Point
}

// field holds the index of one schema field. Only the pointer for the field's type is set, and none for TEXT, which
// uses Fields.text.
type field struct {
	tags    *tag.Index
	numbers *numeric.Index
	vectors *vectors
	places  *geo.Index

	// sortKeys is empty unless the field is of type TAG or TEXT.
	sortKeys sortKeys
	// missing holds the documents that lack the field. It is kept only with INDEXMISSING.
	missing roaring.Bitmap
	// empty holds the documents whose value is the empty string. It is kept only for a TEXT field with INDEXEMPTY.
	empty roaring.Bitmap
}

// New returns empty indexes for the fields of s. lexer splits the TEXT fields into words, and allowance is passed on as
// mem.Options.Allowance.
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
	x.lexer = lexer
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

// LowercaseTags makes the TAG fields compare tags in lower case, as RediSearch does. It must be called before the first
// Apply.
func (x *Fields) LowercaseTags() {
	for i := range x.fields {
		if tags := x.fields[i].tags; tags != nil {
			tags.Lowercase = true
		}
	}
}

// Splits returns the ways in which the text indexed so far was split into words differently from RediSearch.
func (x *Fields) Splits() text.Splits { return x.splits }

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

// Close releases the memory. No method may be called afterwards.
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
	_ = x.arena.Close() // Unmapping a valid mapping cannot fail.
}

// Unlinked returns how many vectors have yet to be inserted into their HNSW graphs.
func (x *Fields) Unlinked() (n int) {
	for i := range x.fields {
		if v := x.fields[i].vectors; v != nil {
			n += v.index.Unlinked()
		}
	}
	return n
}

// Link inserts one pending vector into its HNSW graph, and reports whether more may be pending.
func (x *Fields) Link() (more bool) {
	for i := range x.fields {
		if v := x.fields[i].vectors; v != nil && v.index.Link() {
			return true
		}
	}
	return false
}

// TagValues yields the distinct tags of a TAG field, sorted. Each slice is valid until the next is yielded.
func (x *Fields) TagValues(f *schema.Field) iter.Seq[[]byte] { return x.fields[f.Number].tags.Values() }

// Similar returns the words in any TEXT field whose edit distance from word is at most distance.
func (x *Fields) Similar(word string, distance int, limits text.Limits) ([]text.Suggestion, error) {
	return x.text.Similar(word, distance, math.MaxUint64, limits)
}

// Documents yields the ids of all documents.
func (x *Fields) Documents(yield func(uint32) bool) { x.all.Iterate(yield) }
