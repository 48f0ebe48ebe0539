package plan

import (
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/query"
	"valkey/server/search/vector"
)

// evaluation is the state of one search. It turns a filter tree into the bitmap of matching documents, from the leaves
// up.
type evaluation struct {
	*Fields
	search *Search
	found  *Found
	// kept caches the matches of VectorRange nodes, which are too slow to evaluate again for relevance.
	kept map[*query.Node]*roaring.Bitmap
}

// match returns the documents that match n, in a bitmap that the caller may modify. The result need only be correct for
// the documents in among; a nil among means all documents.
func (e *evaluation) match(n *query.Node, among *roaring.Bitmap) (*roaring.Bitmap, error) {
	if e.search.Stop() {
		return nil, ErrStopped
	}
	switch n.Op {
	case query.All, query.Optional:
		return e.all.Clone(), nil
	case query.None:
		return roaring.New(), nil
	case query.Weighted:
		return e.match(n.Children[0], among)
	case query.Not:
		docs, err := e.match(n.Children[0], among)
		if err != nil {
			return nil, err
		}
		return roaring.AndNot(e.all, docs), nil
	case query.Or:
		return e.union(n.Children, among)
	case query.And, query.Text:
		if n.Op == query.And && n.Near == nil {
			return e.intersection(n.Children, among)
		}
		q, err := e.forText(n)
		if err != nil {
			return nil, err
		}
		return e.text.Search(q, e.textLimits())
	default:
		return e.matchField(n, among)
	}
}

// matchField is match for a condition on one field.
func (e *evaluation) matchField(n *query.Node, among *roaring.Bitmap) (*roaring.Bitmap, error) {
	switch index := &e.fields[n.Field.Number]; {
	case n.Op == query.Missing:
		return index.missing.Clone(), nil
	case n.Field.NoIndex:
		return roaring.New(), nil
	case n.Op == query.Empty:
		return index.empty.Clone(), nil
	case n.Op == query.Range:
		return index.numbers.Match(n.Range), nil
	case n.Op == query.Geo:
		return index.places.Match(n.Circle), nil
	case n.Op == query.VectorRange:
		return e.within(n, among)
	}
	return e.tags(n)
}

// tags returns the documents that match any tag pattern of n. It polls Stop between patterns: a query can have
// thousands, and each may walk most of the field's tags.
func (e *evaluation) tags(n *query.Node) (*roaring.Bitmap, error) {
	docs := roaring.New()
	for _, p := range n.Tags {
		if e.search.Stop() {
			return nil, ErrStopped
		}
		e.fields[n.Field.Number].tags.Match(p, docs)
	}
	return docs, nil
}

func (e *evaluation) within(n *query.Node, among *roaring.Bitmap) (*roaring.Bitmap, error) {
	s, w := e.search, n.Within
	i := len(s.Distances)
	if w.As != "" {
		i = slices.Index(s.Distances, w.As)
	}
	hits, err := e.fields[n.Field.Number].vectors.within(s.Scratches[i], vector.RangeQuery{
		Vector: w.Vector, Radius: w.Radius, Epsilon: w.Epsilon, Filter: among, Stop: s.Stop,
	})
	if err != nil {
		return nil, err
	}
	if w.As != "" {
		e.found.keep(i, hits)
	}
	numbers := make([]uint32, len(hits))
	for i, h := range hits {
		numbers[i] = h.Doc
	}
	slices.Sort(numbers)
	if e.kept == nil {
		e.kept = map[*query.Node]*roaring.Bitmap{}
	}
	e.kept[n] = roaring.BitmapOf(numbers...)
	return e.kept[n].Clone(), nil
}

func (e *evaluation) union(nodes []*query.Node, among *roaring.Bitmap) (*roaring.Bitmap, error) {
	docs := roaring.New()
	for _, n := range nodes {
		next, err := e.match(n, among)
		if err != nil {
			return nil, err
		}
		docs.Or(next)
	}
	return docs, nil
}

// intersection returns the documents that match all nodes, and stops as soon as the result is empty. Vector ranges are
// evaluated last, so that they compute distances only for the remaining documents.
func (e *evaluation) intersection(nodes []*query.Node, among *roaring.Bitmap) (docs *roaring.Bitmap, err error) {
	for _, last := range []bool{false, true} {
		for _, n := range nodes {
			if isRange := n.Unweighted().Op == query.VectorRange; isRange != last {
				continue
			}
			next, err := e.match(n, among)
			if err != nil {
				return nil, err
			}
			if docs != nil {
				next.And(docs)
			}
			if docs, among = next, next; docs.IsEmpty() {
				return docs, nil
			}
		}
	}
	return docs, nil
}
