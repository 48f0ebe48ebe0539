package plan

import (
	"cmp"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/schema"
)

// choose fills e.found with the total of docs and with their first Search.Count hits in the requested order.
func (e *evaluation) choose(docs *roaring.Bitmap) (err error) {
	s, found := e.search, e.found
	found.Total = int(docs.GetCardinality())
	count := min(s.Count, found.Total)
	byNumber := func(a, b float64) int { return CompareNumbers(a, b, s.Descending) }
	switch {
	case count == 0:
	case s.OrderByDistance != "":
		i := slices.Index(s.Distances, s.OrderByDistance)
		distance := func(doc uint32) float64 { return float64(found.Distance(i, doc)) }
		found.Hits, err = first(docs, count, distance, byNumber, s.Stop)
	case s.OrderBy == nil && s.Ranked:
		return e.rank(docs, count)
	case s.OrderBy == nil:
		found.Hits = firstByDocument(docs, count)
	case s.OrderBy.Type == schema.Numeric:
		found.Hits, err = first(docs, count, e.fields[s.OrderBy.Number].numbers.Get, byNumber, s.Stop)
	case s.OrderBy.Type == schema.Tag, s.OrderBy.Type == schema.Text:
		err = e.firstByText(docs, count)
	default:
		found.Hits, found.Unordered = firstByDocument(docs, found.Total), true
	}
	if err != nil {
		return err
	}
	return e.score(found.Hits)
}

// CompareNumbers orders two numbers or distances. NaN, which stands for a missing value, sorts last in both directions.
func CompareNumbers(a, b float64, descending bool) int {
	if descending || math.IsNaN(a) || math.IsNaN(b) {
		return cmp.Compare(b, a)
	}
	return cmp.Compare(a, b)
}

func firstByDocument(docs *roaring.Bitmap, count int) []Hit {
	hits := make([]Hit, count)
	for i, it := 0, docs.Iterator(); i < count; i++ {
		hits[i].Doc = it.Next()
	}
	return hits
}

// firstByText selects the first count documents by their sort keys. Equal truncated keys do not tell the order of the
// full values, so if the last hit's key may be truncated, all other documents with that key are added too.
func (e *evaluation) firstByText(docs *roaring.Bitmap, count int) error {
	s, found := e.search, e.found
	keys, order := &e.fields[s.OrderBy.Number].sortKeys, TextOrder(s.Query, s.OrderBy)
	compare := func(a, b sortKey) int {
		switch {
		case a == 0 || b == 0:
			return cmp.Compare(b, a)
		case s.Descending:
			a, b = b, a
		}
		return order(keys.text(a), keys.text(b))
	}
	hits, err := first(docs, count, keys.get, compare, s.Stop)
	if err != nil {
		return err
	}
	for i := 1; i < count && !found.Unordered; i++ {
		key := keys.get(hits[i].Doc)
		found.Unordered = compare(key, keys.get(hits[i-1].Doc)) == 0 && keys.mayBeCut(key)
	}
	if last := hits[count-1].Doc; keys.mayBeCut(keys.get(last)) {
		it := docs.Iterator()
		for it.AdvanceIfNeeded(last + 1); it.HasNext(); {
			if doc := it.Next(); compare(keys.get(doc), keys.get(last)) == 0 {
				hits, found.Unordered = append(hits, Hit{Doc: doc}), true
			}
		}
	}
	found.Hits = hits
	return nil
}

// first returns the first count of docs, ordered by keyOf and then by document id. It collects candidates and
// periodically trims them to the best count, so that one comparison with the worst of these rejects most later
// documents.
func first[K any](
	docs *roaring.Bitmap, count int, keyOf func(doc uint32) K, compare func(a, b K) int, stop func() bool,
) ([]Hit, error) {
	type candidate struct {
		key K
		doc uint32
	}
	var best []candidate
	keepBest := func() {
		slices.SortFunc(best, func(a, b candidate) int { return cmp.Or(compare(a.key, b.key), cmp.Compare(a.doc, b.doc)) })
		best = best[:count]
	}
	atTail := false
	// Sort keys often rise with the document id, or fall. In id order, every document could then beat the ones before it
	// and become a candidate. So the last documents, which are the best in that case, are taken first.
	tail, _ := docs.Select(uint32(docs.GetCardinality()) - uint32(count))
	for it := docs.ReverseIterator(); len(best) < count; {
		doc := it.Next()
		best = append(best, candidate{keyOf(doc), doc})
	}
	keepBest()
	var batch [1024]uint32
	for it := docs.ManyIterator(); !atTail; {
		if stop() {
			return nil, ErrStopped
		}
		for _, doc := range batch[:it.NextMany(batch[:])] {
			if atTail = doc == tail; atTail {
				break
			}
			key, worst := keyOf(doc), &best[count-1]
			if order := compare(key, worst.key); order > 0 || order == 0 && doc > worst.doc {
				continue
			}
			if best = append(best, candidate{key, doc}); len(best) == 2*count {
				keepBest()
			}
		}
	}
	keepBest()
	hits := make([]Hit, count)
	for i, c := range best {
		hits[i].Doc = c.doc
	}
	return hits, nil
}
