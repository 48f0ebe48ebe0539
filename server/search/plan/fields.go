// Package plan joins the indexes of a schema's fields. It applies changes of documents to all of them, and evaluates
// a query across them.
package plan

import (
	"bytes"
	"math"
	"strconv"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
	"valkey/server/search/vector"
	"valkey/store/mem"
)

// ArenaBytes is the address space of one arena of an index. A thousand indexes, with two arenas each, fit into half of
// what a process has.
const ArenaBytes = 32 << 30

// Fields are the indexes of all fields of a schema. Apply, Link and Close need them alone; the other methods may run
// beside each other.
type Fields struct {
	schema   *schema.Schema
	arena    *mem.Arena      // of tags and numbers
	all      *roaring.Bitmap // every document, also one without any field
	fields   []field         // by number
	text     *text.Index     // of all TEXT fields; nil without one
	failures int

	// Kept for reuse by Apply.
	values, texts [][]byte
	floats        []float32
}

// field has the index of its type, unless that is TEXT.
type field struct {
	tags    *tag.Index
	numbers *numeric.Index
	vectors *vector.Index
}

// New returns empty indexes. The lexer is that of the schema's TEXT fields.
func New(s *schema.Schema, lexer *text.Lexer) (*Fields, error) {
	arena, err := mem.New(mem.Options{ReserveBytes: ArenaBytes})
	if err != nil {
		return nil, err
	}
	n := len(s.Fields)
	x := &Fields{schema: s, arena: arena, all: roaring.New(), fields: make([]field, n), values: make([][]byte, n)}
	var texts []text.Field
	for i, f := range s.Fields {
		switch f.Type {
		case schema.Tag:
			x.fields[i].tags = tag.New(arena, f.Separator, f.CaseSensitive)
		case schema.Numeric:
			x.fields[i].numbers = numeric.New(arena)
		case schema.Text:
			texts = append(texts, text.Field{NoStem: f.NoStem, Suffixes: f.Suffixes})
		case schema.Vector:
			if x.fields[i].vectors, err = vector.New(vectorOptions(s, f)); err != nil {
				x.Close()
				return nil, err
			}
		}
	}
	if len(texts) > 0 {
		x.text = text.New(text.Options{Lexer: lexer, Fields: texts, MinStemSize: s.MinStemSize, NoOffsets: !s.Offsets})
		x.texts = make([][]byte, len(texts))
	}
	return x, nil
}

// PackedDimMin is the length from which packing makes a graph faster as well as smaller.
const PackedDimMin = 256

// IsPacked reports whether the index of a field rounds its vectors, so that a hit's distance must come from its key.
// The vector of a JSON document would take longer to read than the search.
func IsPacked(s *schema.Schema, f *schema.Field) bool {
	return f.Vector.HNSW && !s.JSON && f.Vector.Dimensions >= PackedDimMin
}

func vectorOptions(s *schema.Schema, f *schema.Field) vector.Options {
	v := &f.Vector
	o := vector.Options{
		Algorithm: vector.Flat, Metric: vector.L2, Dim: v.Dimensions,
		M: v.M, EFConstruction: v.EFConstruction, EFRuntime: v.EFRuntime, Packed: IsPacked(s, f),
	}
	if v.HNSW {
		o.Algorithm = vector.HNSW
	}
	switch v.Metric {
	case "IP":
		o.Metric = vector.IP
	case "COSINE":
		o.Metric = vector.Cosine
	}
	return o
}

// Close gives the memory back. Nothing may be called afterwards.
func (x *Fields) Close() {
	for _, f := range x.fields {
		if f.vectors != nil {
			f.vectors.Close()
		}
	}
	if x.text != nil {
		x.text.Close()
	}
	_ = x.arena.Close() // unmapping what was mapped does not fail
}

// Apply makes the changes of a batch. A value that does not fit its field counts as a failure, and is left out; the
// other fields of its document are indexed.
func (x *Fields) Apply(b *Batch) {
	b.each(x.values, func(doc uint32, values [][]byte) {
		if values == nil {
			x.all.Remove(doc)
			clear(x.values)
		} else {
			x.all.Add(doc)
		}
		fits := true
		for i, f := range x.schema.Fields {
			fits = x.set(f, doc, x.values[i]) && fits
		}
		if x.text != nil {
			fits = x.setTexts(doc, values != nil) && fits
		}
		if !fits {
			x.failures++
		}
	})
	clear(x.values) // which would keep the batch
	clear(x.texts)
}

// set gives a document a value, or none if that is empty, and reports whether it fits the field.
func (x *Fields) set(f *schema.Field, doc uint32, value []byte) (fits bool) {
	switch index := &x.fields[f.Number]; f.Type {
	case schema.Tag:
		index.tags.Set(doc, value)
	case schema.Numeric:
		v := math.NaN()
		if len(value) > 0 {
			v = numeric.Parse(string(value))
		}
		index.numbers.Set(doc, v)
		return len(value) == 0 || !math.IsNaN(v)
	case schema.Text:
		if x.texts[f.TextNumber] = value; len(value) == 0 {
			x.texts[f.TextNumber] = nil
		}
	case schema.Vector:
		if len(value) > 0 && x.decode(value) && index.vectors.Set(doc, x.floats) == nil {
			return true
		}
		index.vectors.Delete(doc)
		return len(value) == 0
	}
	return true
}

func (x *Fields) setTexts(doc uint32, exists bool) (fits bool) {
	if exists {
		return x.text.Set(doc, x.texts) == nil
	}
	x.text.Delete(doc)
	return true
}

// decode reads a vector into floats: the bytes of a hash's field, or numbers between commas from a JSON document.
func (x *Fields) decode(value []byte) (ok bool) {
	if len(value) > vectorBytesMax {
		return false
	}
	if !x.schema.JSON {
		var err error
		x.floats, err = vector.Decode(x.floats[:0], value)
		return err == nil
	}
	x.floats = x.floats[:0]
	for word := range bytes.SplitSeq(bytes.Trim(value, "[] "), []byte{','}) {
		if word = bytes.TrimSpace(word); len(word) == 0 {
			continue
		}
		v, err := strconv.ParseFloat(string(word), 32)
		if err != nil {
			return false
		}
		x.floats = append(x.floats, float32(v))
	}
	return true
}

// vectorBytesMax is more than the text of the longest vector needs.
const vectorBytesMax = 4 << 20

// Unlinked returns how many vectors are not in their graphs yet.
func (x *Fields) Unlinked() (n int) {
	for _, f := range x.fields {
		if f.vectors != nil {
			n += f.vectors.Unlinked()
		}
	}
	return n
}

// Link inserts one vector into its graph, and reports whether more of them wait.
func (x *Fields) Link() (more bool) {
	for _, f := range x.fields {
		if f.vectors != nil && f.vectors.Link() {
			return true
		}
	}
	return false
}

// Bytes returns the memory in use.
func (x *Fields) Bytes() int {
	n := x.arena.Used() + int(x.all.GetSizeInBytes())
	for _, f := range x.fields {
		switch {
		case f.tags != nil:
			n += f.tags.HeapBytes()
		case f.numbers != nil:
			n += f.numbers.HeapBytes()
		case f.vectors != nil:
			n += f.vectors.Bytes()
		}
	}
	if x.text != nil {
		n += x.text.Stats().Bytes
	}
	return n
}

// Stats describe the contents of the indexes.
type Stats struct {
	Documents          int
	Failures           int // changes of documents that had a value which did not fit
	Terms, Occurrences int // of words
	Unlinked           int // vectors that are not in their graphs yet
	Fields             []FieldStats
}

// FieldStats describe one field.
type FieldStats struct {
	Documents int // that have a value
	Bytes     int // of those values, as they are indexed; TEXT fields share their index evenly
}

// Stats takes stock.
func (x *Fields) Stats() Stats {
	s := Stats{Documents: int(x.all.GetCardinality()), Failures: x.failures, Fields: make([]FieldStats, len(x.fields))}
	s.Unlinked = x.Unlinked()
	var words text.Stats
	if x.text != nil {
		words = x.text.Stats()
		s.Terms, s.Occurrences = words.Terms, words.Occurrences
	}
	for i, f := range x.schema.Fields {
		switch index := &x.fields[i]; f.Type {
		case schema.Tag:
			s.Fields[i] = FieldStats{index.tags.Len(), index.tags.ValueBytes()}
		case schema.Numeric:
			s.Fields[i] = FieldStats{index.numbers.Len(), 8 * index.numbers.Len()}
		case schema.Text:
			s.Fields[i] = FieldStats{x.text.FieldLen(f.TextNumber), words.Bytes / len(x.texts)}
		case schema.Vector:
			s.Fields[i] = FieldStats{index.vectors.Len(), 4 * f.Vector.Dimensions * index.vectors.Len()}
		}
	}
	return s
}

// Documents yields the numbers of all documents.
func (x *Fields) Documents(yield func(uint32) bool) { x.all.Iterate(yield) }
