package plan

import (
	"bytes"
	"slices"
	"strings"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/schema"
	"valkey/server/search/vector"
)

// vectors is the index of a VECTOR field. A document with several vectors is as far away as the nearest of them.
type vectors struct {
	index  *vector.Index
	decode func(dst []float32, value []byte) ([]float32, error)
	// slots is nil if a document can have only one vector. The index then knows each vector by its document id.
	slots *slots
	// floats is a buffer that set reuses.
	floats []float32
}

func newVectors(s *schema.Schema, f *schema.Field) (*vectors, error) {
	o := vectorOptions(s, f)
	index, err := vector.New(o)
	if err != nil {
		return nil, err
	}
	v := &vectors{index: index, decode: o.Element.Decode}
	if s.JSON {
		v.decode = o.Element.DecodeJSON
		if findsSeveral := strings.ContainsAny(f.Identifier, "*?,:") || strings.Contains(f.Identifier, ".."); findsSeveral {
			v.slots = new(slots)
		}
	}
	return v, nil
}

// PackedDimMin is the number of dimensions from which packing vectors into 16 bits per element makes a graph faster as
// well as smaller.
const PackedDimMin = 256

// IsPacked reports whether the index of f rounds its vectors to 16 bits, so that a hit's exact distance must be
// computed from the vector in its key. JSON indexes are never packed: reading their vectors would take longer than the
// search.
func IsPacked(s *schema.Schema, f *schema.Field) bool {
	return f.Vector.HNSW && !s.JSON && f.Vector.Dimensions >= PackedDimMin
}

func vectorOptions(s *schema.Schema, f *schema.Field) vector.Options {
	v := &f.Vector
	o := vector.Options{
		Algorithm: vector.Flat, Metric: vector.L2, Dim: v.Dimensions,
		M: v.M, EFConstruction: v.EFConstruction, EFRuntime: v.EFRuntime, Packed: IsPacked(s, f),
	}
	o.Element, _ = vector.ElementNamed(v.Element)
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

func (v *vectors) close() {
	v.index.Close()
	if v.slots != nil {
		v.slots.free()
	}
}

func (v *vectors) bytes() int {
	if v.slots == nil {
		return v.index.Bytes()
	}
	return v.index.Bytes() + v.slots.bytes()
}

// documents returns the number of documents that have a vector.
func (v *vectors) documents() int {
	if v.slots == nil {
		return v.index.Len()
	}
	return v.slots.documents
}

// set replaces the vectors of doc. value is the raw bytes of a hash field, or JSON arrays separated by Between. After
// an error the document has no vector.
func (v *vectors) set(doc uint32, value []byte) (err error) {
	if len(value) > 0 {
		err = v.put(doc, value)
	}
	switch {
	case len(value) > 0 && err == nil:
	case v.slots == nil:
		v.index.Delete(doc)
	default:
		v.slots.cut(doc, 0, v.index.Delete)
	}
	return err
}

func (v *vectors) put(doc uint32, value []byte) error {
	if v.slots == nil {
		return v.putOne(doc, value)
	}
	n, number := 0, none
	for array := range bytes.SplitSeq(value, []byte{Between}) {
		var err error
		if number, err = v.slots.behind(doc, number); err != nil {
			return err
		}
		if err := v.putOne(number, array); err != nil {
			return err
		}
		n++
	}
	v.slots.cut(doc, n, v.index.Delete)
	return nil
}

func (v *vectors) putOne(number uint32, value []byte) (err error) {
	if v.floats, err = v.decode(v.floats, value); err != nil {
		return err
	}
	return v.index.Set(number, v.floats)
}

// nearest returns the q.K nearest documents. If a document can have several vectors, it repeats the search with a
// growing K until the hits belong to enough distinct documents.
func (v *vectors) nearest(s *vector.Scratch, q vector.Query) ([]vector.Hit, error) {
	if v.slots == nil {
		return v.index.Search(s, q)
	}
	wanted := q.K
	for q.Filter = v.slots.of(q.Filter); ; q.K *= 4 {
		hits, err := v.index.Search(s, q)
		exhausted := len(hits) < q.K
		hits = v.byDocument(hits)
		if err != nil || exhausted || len(hits) >= wanted {
			return hits[:min(len(hits), wanted)], err
		}
	}
}

func (v *vectors) within(s *vector.Scratch, q vector.RangeQuery) ([]vector.Hit, error) {
	if v.slots == nil {
		return v.index.Within(s, q)
	}
	q.Filter = v.slots.of(q.Filter)
	hits, err := v.index.Within(s, q)
	return v.byDocument(hits), err
}

// byDocument maps hits from vector slots to document ids in place, and keeps only the first hit of each document.
func (v *vectors) byDocument(hits []vector.Hit) []vector.Hit {
	for i, h := range hits {
		hits[i].Doc = v.slots.all.Items[h.Doc].doc
	}
	seen := roaring.New()
	return slices.DeleteFunc(hits, func(h vector.Hit) bool { return !seen.CheckedAdd(h.Doc) })
}
