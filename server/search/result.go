package search

import (
	"cmp"
	"math"
	"slices"

	"valkey/server/search/numeric"
	"valkey/server/search/plan"
	"valkey/server/search/query"
	"valkey/server/search/schema"
)

// All is the value of Request.Count that asks for every match.
const All = math.MaxInt / 2

// Request is a query plus the order, the page and the values to return for its matches.
type Request struct {
	Query *query.Query
	// Offset and Count choose the rows, after they have been ordered.
	Offset, Count int
	// SortBy orders the rows by a field, and SortByDistance by one of Query.Distances; rows that lack the value come last.
	// If neither is set, rows are ordered by KNN distance, or by relevance if the query is ranked.
	SortBy         *schema.Field
	SortByDistance string
	Descending     bool
	// Load names the hash fields or JSON paths to return in each row. With LoadAll, they are preceded by every field of a
	// hash, or by the whole JSON document as "$".
	Load    []string
	LoadAll bool
	// Arrays makes each value of a JSON document an array of all that its path finds.
	Arrays bool

	// Expansions is how many words a prefix, suffix or fuzzy term may stand for.
	Expansions int
}

// Result is the answer to a request.
type Result struct {
	// Total is the number of all matches, regardless of Offset and Count.
	Total int
	Rows  []Row
}

// Row is a document that matches.
type Row struct {
	Key string
	// Values holds the requested values that the document has. Those that it lacks are left out.
	Values []Value

	// Distances has one entry for each of Query.Distances.
	// An entry is NaN if the row matches without that part of the query.
	Distances []float32
	// Relevance is 0 unless the query is Scored or the rows are ordered by relevance.
	Relevance float64

	// SortKey is the document's value in the field Request.SortBy. It is valid only if HasSortKey is true.
	SortKey    string
	HasSortKey bool

	doc uint32
}

// Get returns a value of the row by its name.
func (r *Row) Get(name string) (text string, ok bool) {
	for _, v := range r.Values {
		if v.Name == name {
			return v.Text, true
		}
	}
	return "", false
}

// sort sorts rows into the request's order. The sort is stable.
func (r *Request) sort(rows []Row) {
	switch {
	case r.SortBy == nil && (r.SortByDistance != "" || r.Query.KNN != nil):
		i := max(slices.Index(r.Query.Distances, r.SortByDistance), 0)
		slices.SortStableFunc(rows, func(a, b Row) int {
			return plan.CompareNumbers(float64(a.Distances[i]), float64(b.Distances[i]), r.Descending)
		})
	case r.SortBy == nil && r.Query.Ranked:
		slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(b.Relevance, a.Relevance) })
	case r.SortBy == nil:
	case r.SortBy.Type == schema.Numeric:
		slices.SortStableFunc(rows, func(a, b Row) int {
			return plan.CompareNumbers(numeric.Parse(a.SortKey), numeric.Parse(b.SortKey), r.Descending)
		})
	default:
		order := plan.TextOrder(r.Query, r.SortBy)
		slices.SortStableFunc(rows, func(a, b Row) int {
			switch {
			case a.HasSortKey == b.HasSortKey:
				return r.direct(order(a.SortKey, b.SortKey))
			case a.HasSortKey:
				return -1
			}
			return 1
		})
	}
}

func (r *Request) direct(order int) int {
	if r.Descending {
		return -order
	}
	return order
}

// page returns the part of a sorted list that r.Offset and r.Count select.
func page[T any](r *Request, list []T) []T {
	list = list[min(r.Offset, len(list)):]
	return list[:min(r.Count, len(list))]
}

// OfShard returns the request to send to each shard of a cluster, so that Merge can answer r from their results. A KNN
// query asks for all of a shard's neighbours, since only the merge shows which are the nearest overall.
func (r *Request) OfShard() *Request {
	part := *r
	part.Offset, part.Count = 0, min(r.Offset+r.Count, All)
	if r.Query.KNN != nil {
		part.Count = All
	}
	return &part
}

// Merge combines the results of the shards. The order of parts breaks ties between rows, so it must be the same for
// every page.
func (r *Request) Merge(parts []*Result) *Result {
	all, seen := &Result{}, map[string]bool{}
	for _, part := range parts {
		all.Total += part.Total
		for _, row := range part.Rows {
			if seen[row.Key] { // A key is on two shards while it is being migrated.
				all.Total--
				continue
			}
			seen[row.Key], all.Rows = true, append(all.Rows, row)
		}
	}
	if knn := r.Query.KNN; knn != nil {
		(&Request{Query: r.Query}).sort(all.Rows)
		all.Total = min(len(all.Rows), knn.K)
		all.Rows = all.Rows[:all.Total]
	}
	r.sort(all.Rows)
	all.Rows = page(r, all.Rows)
	return all
}
