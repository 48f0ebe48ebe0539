package plan

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/numeric"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/server/search/vector"
)

// ErrStopped ends a search whose Stop has returned true.
var ErrStopped = errors.New("the search was stopped")

// Hit is a document that matches. Without a vector clause its distance is 0.
type Hit = vector.Hit

// Search is a query with what is wanted of its result.
type Search struct {
	*query.Query
	// Count is how many hits are wanted.
	Count int
	// OrderBy is a NUMERIC field, or nil for the order of distances and then of documents. Documents without a number
	// come last, in both directions.
	OrderBy    *schema.Field
	Descending bool

	Expansions int         // words that a prefix, suffix or fuzzy term may stand for
	Stop       func() bool // is polled; true ends the search
	Scratch    *vector.Scratch
}

// Search returns how many documents match, and the first of them.
func (x *Fields) Search(s *Search) (total int, hits []Hit, err error) {
	docs := x.all
	if s.Filter != nil {
		if docs, err = (evaluation{x, s}).match(s.Filter); err != nil {
			return 0, nil, err
		}
	}
	if s.KNN != nil {
		return x.nearest(s, docs)
	}
	total = int(docs.GetCardinality())
	if s.OrderBy != nil && s.Count > 0 {
		return total, x.firstInOrder(s, docs), nil
	}
	hits = make([]Hit, min(total, s.Count))
	for i, it := 0, docs.Iterator(); i < len(hits); i++ {
		hits[i].Doc = it.Next()
	}
	return total, hits, nil
}

func (x *Fields) nearest(s *Search, among *roaring.Bitmap) (total int, hits []Hit, err error) {
	q := vector.Query{Vector: s.KNN.Vector, K: s.KNN.K, EF: s.KNN.EF, Stop: s.Stop}
	if s.Filter != nil {
		q.Filter = among
	}
	if hits, err = x.fields[s.KNN.Field.Number].vectors.Search(s.Scratch, q); err != nil {
		return 0, nil, err
	}
	if hits = slices.Clone(hits); s.OrderBy != nil {
		numbers := x.fields[s.OrderBy.Number].numbers
		slices.SortStableFunc(hits, func(a, b Hit) int {
			return CompareNumbers(numbers.Get(a.Doc), numbers.Get(b.Doc), s.Descending)
		})
	}
	return len(hits), hits[:min(len(hits), s.Count)], nil
}

// CompareNumbers orders two values of a NUMERIC field. NaN, which stands for none, is last in both directions.
func CompareNumbers(a, b float64, descending bool) int {
	if descending || math.IsNaN(a) || math.IsNaN(b) {
		return cmp.Compare(b, a)
	}
	return cmp.Compare(a, b)
}

// firstInOrder selects the first documents by their numbers. It gathers candidates up to twice the count and then keeps
// the better half, whose worst turns most later documents away with one comparison.
func (x *Fields) firstInOrder(s *Search, docs *roaring.Bitmap) []Hit {
	numbers := x.fields[s.OrderBy.Number].numbers
	count := min(s.Count, int(docs.GetCardinality()))
	var best []Hit
	full := false
	for it := docs.Iterator(); it.HasNext(); {
		doc := it.Next()
		if full && CompareNumbers(numbers.Get(doc), numbers.Get(best[count-1].Doc), s.Descending) >= 0 {
			continue
		}
		if best = append(best, Hit{Doc: doc}); len(best) == 2*count {
			best, full = sortByNumber(best, numbers, s.Descending)[:count], true
		}
	}
	return sortByNumber(best, numbers, s.Descending)[:count]
}

func sortByNumber(hits []Hit, numbers *numeric.Index, descending bool) []Hit {
	slices.SortFunc(hits, func(a, b Hit) int {
		return cmp.Or(CompareNumbers(numbers.Get(a.Doc), numbers.Get(b.Doc), descending), cmp.Compare(a.Doc, b.Doc))
	})
	return hits
}

// evaluation turns a filter into the set of its documents, from the leaves up.
type evaluation struct {
	*Fields
	search *Search
}

// match returns a bitmap that is the caller's.
func (e evaluation) match(n *query.Node) (*roaring.Bitmap, error) {
	if e.search.Stop() {
		return nil, ErrStopped
	}
	switch n.Op {
	case query.Tags:
		return e.tags(n)
	case query.Range:
		return e.fields[n.Field.Number].numbers.Match(n.Range), nil
	case query.Not:
		docs, err := e.match(n.Children[0])
		if err != nil {
			return nil, err
		}
		return roaring.AndNot(e.all, docs), nil
	case query.And, query.Or:
		if n.Near == nil {
			return e.combine(n)
		}
	case query.Text:
	}
	q, err := e.positional(n)
	if err != nil {
		return nil, err
	}
	return e.text.Search(q, text.Limits{Expansions: e.search.Expansions, Stop: e.search.Stop})
}

// tags polls between patterns: a query can have thousands, and each may walk most of the field.
func (e evaluation) tags(n *query.Node) (*roaring.Bitmap, error) {
	docs := roaring.New()
	for _, p := range n.Tags {
		if e.search.Stop() {
			return nil, ErrStopped
		}
		e.fields[n.Field.Number].tags.Match(p, docs)
	}
	return docs, nil
}

// combine joins the children of an And or an Or. An And ends with the first empty set.
func (e evaluation) combine(n *query.Node) (docs *roaring.Bitmap, err error) {
	for _, child := range n.Children {
		next, err := e.match(child)
		switch {
		case err != nil:
			return nil, err
		case docs == nil:
			docs = next
		case n.Op == query.And:
			docs.And(next)
		default:
			docs.Or(next)
		}
		if n.Op == query.And && docs.IsEmpty() {
			break
		}
	}
	return docs, nil
}

// positional translates a node for the text index, which alone knows where words stand. Parts without words are
// evaluated here.
func (e evaluation) positional(n *query.Node) (*text.Query, error) {
	q := &text.Query{Op: text.Or}
	switch n.Op {
	case query.Text:
		return n.Text, nil
	case query.Tags, query.Range, query.Not:
		docs, err := e.match(n)
		return &text.Query{Op: text.Docs, Docs: docs}, err
	case query.And:
		q = &text.Query{Op: text.And, Near: true, Slop: n.Near.Slop, InOrder: n.Near.InOrder}
	case query.Or:
	}
	for _, child := range n.Children {
		part, err := e.positional(child)
		if err != nil {
			return nil, err
		}
		q.Children = append(q.Children, part)
	}
	return q, nil
}
