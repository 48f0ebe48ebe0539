package plan

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/vector"
)

// ErrStopped ends a search whose Stop has returned true.
var ErrStopped = errors.New("the search was stopped")

// Search is a query plus the number and the order of the hits wanted.
type Search struct {
	*query.Query
	// Among, unless nil, restricts the search to the documents in it.
	Among *roaring.Bitmap
	// Count is how many hits are wanted.
	Count int
	// OrderBy orders the hits by a field, and OrderByDistance by one of the query's Distances. Documents that lack the
	// value come last in both directions. If neither is set, hits are ordered by KNN distance, by relevance if the query
	// is ranked, or else by document id.
	OrderBy         *schema.Field
	OrderByDistance string
	Descending      bool

	// Expansions is the most words that a prefix, suffix or fuzzy term may expand to.
	Expansions int
	// Stop is polled during the search, which ends once it returns true. It must not be nil.
	Stop func() bool
	// Scratches holds one vector.Scratch for each of the query's vector searches (Query.Searches). Each keeps the state of
	// its search afterwards, for the caller to use.
	Scratches []*vector.Scratch
}

// Hit is a document that matches.
type Hit struct {
	Doc uint32
	// Relevance is 0 unless the query is Scored or the hits are ordered by relevance.
	Relevance float64
}

// Found is the result of a search.
type Found struct {
	Total int
	Hits  []Hit
	// Unordered is true if the index cannot determine the order. Hits then holds every document that may be among the
	// first, and the caller must sort them by their values.
	Unordered bool

	// distances has one list of hits for each of the query's Distances. Each list is sorted by document id.
	distances [][]vector.Hit
}

// Distance returns the value of Query.Distances[i] for doc, or NaN if doc matches without that part of the query.
func (f *Found) Distance(i int, doc uint32) float32 {
	at, ok := slices.BinarySearchFunc(f.distances[i], doc, func(h vector.Hit, doc uint32) int {
		return cmp.Compare(h.Doc, doc)
	})
	if !ok {
		return float32(math.NaN())
	}
	return f.distances[i][at].Distance
}

// keep stores a copy of the hits for Query.Distances[i], for Distance to look up.
func (f *Found) keep(i int, hits []vector.Hit) {
	f.distances[i] = slices.Clone(hits)
	slices.SortFunc(f.distances[i], func(a, b vector.Hit) int { return cmp.Compare(a.Doc, b.Doc) })
}

// Search returns the number of matching documents, and the first s.Count of them.
func (x *Fields) Search(s *Search) (*Found, error) {
	if !x.starved.IsEmpty() {
		return nil, errStarved(x.schema.Name, x.starved.GetCardinality())
	}
	e := &evaluation{Fields: x, search: s, found: &Found{distances: make([][]vector.Hit, len(s.Distances))}}
	docs, err := e.filter()
	if err != nil {
		return nil, err
	}
	if s.KNN != nil {
		err = e.nearest(docs)
	} else {
		err = e.choose(docs)
	}
	return e.found, err
}

// filter returns the documents that match the query, ignoring its KNN clause. The caller must not modify the bitmap.
func (e *evaluation) filter() (docs *roaring.Bitmap, err error) {
	s := e.search
	docs = e.all
	if s.Filter != nil {
		if docs, err = e.match(s.Filter, nil); err != nil {
			return nil, err
		}
	}
	if s.Among != nil {
		docs = roaring.And(docs, s.Among)
	}
	// Matching skips a VECTOR_RANGE query inside an optional clause, but the result still needs its distances.
	for _, n := range s.Yields {
		if _, evaluated := e.kept[n]; !evaluated {
			if _, err := e.match(n, docs); err != nil {
				return nil, err
			}
		}
	}
	return docs, nil
}

// nearest runs the query's KNN search, restricted to the document set among. It sorts only by ascending distance or by
// a NUMERIC field. The results are few, so any other order is left to the caller.
func (e *evaluation) nearest(among *roaring.Bitmap) error {
	s, found := e.search, e.found
	q := vector.Query{Vector: s.KNN.Vector, K: s.KNN.K, EF: s.KNN.EF, Stop: s.Stop}
	if among != e.all {
		q.Filter = among
	}
	neighbours, err := e.fields[s.KNN.Field.Number].vectors.nearest(s.Scratches[0], q)
	if err != nil {
		return err
	}
	found.keep(0, neighbours)
	found.Total, found.Hits = len(neighbours), make([]Hit, len(neighbours))
	for i, h := range neighbours {
		found.Hits[i].Doc = h.Doc
	}
	switch {
	case s.OrderBy != nil && s.OrderBy.Type == schema.Numeric:
		numbers := e.fields[s.OrderBy.Number].numbers
		slices.SortStableFunc(found.Hits, func(a, b Hit) int {
			return CompareNumbers(numbers.Get(a.Doc), numbers.Get(b.Doc), s.Descending)
		})
	case s.OrderBy != nil, s.Descending, cmp.Or(s.OrderByDistance, s.KNN.As) != s.KNN.As:
		found.Unordered = s.Count > 0
	}
	if !found.Unordered {
		found.Hits = found.Hits[:min(found.Total, s.Count)]
	}
	return e.score(found.Hits)
}
