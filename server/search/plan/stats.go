package plan

import (
	"valkey/server/search/schema"
)

// Bytes returns the memory in use.
func (x *Fields) Bytes() int {
	n := x.arena.Used() + int(x.all.GetSizeInBytes()) + x.scores.Bytes() + x.text.Bytes()
	for i := range x.fields {
		f := &x.fields[i]
		n += f.sortKeys.column.Bytes() + int(f.missing.GetSizeInBytes()+f.empty.GetSizeInBytes())
		switch {
		case f.tags != nil:
			n += f.tags.HeapBytes()
		case f.numbers != nil:
			n += f.numbers.HeapBytes()
		case f.vectors != nil:
			n += f.vectors.bytes()
		case f.places != nil:
			n += f.places.HeapBytes()
		}
	}
	return n
}

// Stats describe the contents of the indexes.
type Stats struct {
	Documents int
	// Failures counts the changes, since the index was created, that had a value which did not fit its field.
	Failures int
	// Terms is the number of distinct words in the TEXT fields, and Occurrences the number of words with repeats.
	Terms, Occurrences int
	// Unlinked is the number of vectors that wait to be inserted into their graphs.
	Unlinked int
	Fields   []FieldStats
}

// FieldStats describe one field.
type FieldStats struct {
	// Documents is the number of documents that have a value in the field.
	Documents int
	// Bytes is the size of the field's values as they are indexed. Each TEXT field reports an equal share of the index
	// that they have in common.
	Bytes int
}

// Stats returns the current statistics of the indexes.
func (x *Fields) Stats() Stats {
	s := Stats{Documents: int(x.all.GetCardinality()), Failures: x.failures, Fields: make([]FieldStats, len(x.fields))}
	s.Unlinked = x.Unlinked()
	words := x.text.Stats()
	s.Terms, s.Occurrences = words.Terms, words.Occurrences
	for i, f := range x.schema.Fields {
		switch index := &x.fields[i]; f.Type {
		case schema.Tag:
			s.Fields[i] = FieldStats{index.tags.Len(), index.tags.ValueBytes()}
		case schema.Numeric:
			s.Fields[i] = FieldStats{index.numbers.Len(), 8 * index.numbers.Len()}
		case schema.Text:
			s.Fields[i] = FieldStats{x.text.FieldLen(f.TextNumber), words.Bytes / len(x.texts)}
		case schema.Vector:
			s.Fields[i] = FieldStats{index.vectors.documents(), 4 * f.Vector.Dimensions * index.vectors.index.Len()}
		case schema.Geo:
			s.Fields[i] = FieldStats{index.places.Len(), index.places.ValueBytes()}
		}
	}
	return s
}
