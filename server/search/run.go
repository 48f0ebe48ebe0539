package search

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/plan"
	"valkey/server/search/vector"
)

// run is the state of one executing request. The index is searched for document ids outside the engine lock; their keys
// and values are then read under the lock, a few at a time.
type run struct {
	*Turn
	*Request
	ctx    context.Context
	search plan.Search
	// seen is the number of the last batch that the index had applied when it was searched.
	seen  uint64
	total int

	load []selector
	// changed holds the rows whose indexed values have changed since the search.
	// The position of a row serves as its document id.
	changed plan.Batch
}

// scratches holds vector.Scratch values between queries.
var scratches = sync.Pool{New: func() any { return new(vector.Scratch) }}

// Search waits until the index is ready for the command (see [Turn]), and answers req.
func (t *Turn) Search(ctx context.Context, req *Request) (*Result, error) {
	res := &Result{}
	err := t.take(ctx, req, func(r *run) (err error) {
		res.Rows, err = r.rows()
		res.Total = r.total
		return err
	})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// Stream is like Search, for a request without an order or an offset. It reads the rows as the callback use iterates
// over them, so only a few are in memory at a time. If it returns an error, use may have seen only some of the rows.
func (t *Turn) Stream(ctx context.Context, req *Request, use func(iter.Seq[Row]) error) error {
	return t.take(ctx, req, func(r *run) error {
		found, err := r.find()
		if err != nil {
			return err
		}
		failure := use(func(yield func(Row) bool) {
			for some := range slices.Chunk(found.Hits, fetchRows) {
				var rows []Row
				rows, err = r.fetch(r.rowsOf(found, some), true)
				for _, row := range rows {
					if !yield(row) {
						return
					}
				}
				if err != nil {
					return
				}
			}
		})
		return cmp.Or(err, failure)
	})
}

// take waits until the index is ready for the command (see [Turn]), prepares the state for running req, and calls work
// with it.
func (t *Turn) take(ctx context.Context, req *Request, work func(*run) error) error {
	leave, err := t.wait(ctx)
	if err != nil {
		return err
	}
	defer leave()
	r := run{Turn: t, Request: req, ctx: ctx, search: plan.Search{
		Query: req.Query, Count: req.Count, Expansions: req.Expansions, Stop: func() bool { return ctx.Err() != nil },
	}}
	for range req.Query.Searches() {
		r.search.Scratches = append(r.search.Scratches, scratches.Get().(*vector.Scratch))
	}
	defer func() {
		for _, scratch := range r.search.Scratches {
			scratches.Put(scratch)
		}
	}()
	for _, name := range r.Load {
		r.load = append(r.load, newSelector(r.ix.Schema, name, r.ix.paths))
	}
	err = work(&r)
	if err != nil && ctx.Err() != nil {
		err = ErrTimeout
	}
	return err
}

func (r *run) rows() (rows []Row, err error) {
	s := &r.search
	s.Count = r.Offset + r.Count
	s.OrderBy = r.SortBy
	s.OrderByDistance = r.SortByDistance
	s.Descending = r.Descending
	if r.Count == 0 {
		s.Count = 0
	}
	found, err := r.find()
	if err != nil {
		return nil, err
	}
	if !r.ix.registry.server.Memory.Headroom().Heap(len(found.Hits) * rowBytes) {
		return nil, ErrNoRoom
	}
	rows = r.rowsOf(found, found.Hits)
	if found.Unordered {
		if rows, err = r.fetch(rows, false); err != nil {
			return nil, err
		}
		r.sort(rows)
	}
	rows, err = r.fetch(page(r.Request, rows), true)
	r.sort(rows) // Sort keys and distances may have changed since the search.
	return rows, err
}

// find searches the index.
func (r *run) find() (found *plan.Found, err error) {
	if r.Query.Keys != nil {
		r.search.Among = r.numbersOf(r.Query.Keys)
	}
	var failure error
	r.seen, err = r.ix.worker.read(r.ctx, r.batch, func(f *plan.Fields) { found, failure = f.Search(&r.search) })
	if err := cmp.Or(err, failure); err != nil {
		return nil, err
	}
	counts := &r.ix.registry.Counts
	if r.Query.KNN != nil && r.Query.Filter != nil {
		chosen := &counts.Scanned
		if r.search.Scratches[0].Walked {
			chosen = &counts.Walked
		}
		chosen.Add(1)
	}
	r.total = found.Total
	return found, nil
}

// numbersOf returns the document ids of the given keys. Keys that are not in the index are skipped.
func (r *run) numbersOf(keys []string) *roaring.Bitmap {
	docs, ix := roaring.New(), r.ix
	for some := range slices.Chunk(keys, fetchRows) {
		r.hold(func() {
			for i := 0; i < len(some) && !ix.dropped; i++ {
				key := []byte(some[i])
				if d := ix.docs.find(key, ix.registry.server.Store.Hash(key)); d != nil {
					docs.Add(d.number)
				}
			}
		})
	}
	return docs
}

// rowsOf returns a row for each hit, with its relevance and distances. fetch fills in the key and the values later.
func (r *run) rowsOf(found *plan.Found, hits []plan.Hit) []Row {
	n := len(r.Query.Distances)
	rows, distances := make([]Row, len(hits)), make([]float32, n*len(hits))
	for i, h := range hits {
		rows[i] = Row{doc: h.Doc, Relevance: h.Relevance, Distances: distances[i*n:][:n:n]}
		for j := range n {
			rows[i].Distances[j] = found.Distance(j, h.Doc)
		}
	}
	return rows
}
