package search

import (
	"context"
	"slices"
	"sync"

	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/server/search/vector"
	"valkey/store"
	"valkey/store/hashes"
)

// run is a request on its way: the index finds document numbers outside the engine lock, and their keys and values are
// then read under it, in slices.
type run struct {
	*Turn
	*Request
	ctx    context.Context
	search plan.Search
	seen   uint64 // the last batch that the search has seen
	total  int

	load    []selector
	changed plan.Batch // the rows whose indexed values have changed since the search, numbered by their places
}

// scratches holds vector.Scratch values between queries.
var scratches = sync.Pool{New: func() any { return new(vector.Scratch) }}

// Search waits for the turn and answers a request.
func (t *Turn) Search(ctx context.Context, req *Request) (*Result, error) {
	leave, err := t.wait(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	scratch := scratches.Get().(*vector.Scratch)
	defer scratches.Put(scratch)
	r := run{Turn: t, Request: req, ctx: ctx, search: plan.Search{
		Query: req.Query, Count: All, Expansions: req.Expansions, Scratch: scratch,
		Stop: func() bool { return ctx.Err() != nil },
	}}
	rows, err := r.rows()
	if err != nil && ctx.Err() != nil {
		err = ErrTimeout
	}
	return &Result{Total: r.total, Rows: rows}, err
}

func (r *run) rows() (rows []Row, err error) {
	// The index knows the order of numbers, and of ascending distances. Any other is found from all matches.
	byNumber := r.SortBy != nil && r.SortBy.Type == schema.Numeric
	ordered := byNumber || r.Count == 0 || r.SortBy == nil && !r.Descending
	if byNumber {
		r.search.OrderBy, r.search.Descending = r.SortBy, r.Descending
	}
	if ordered {
		r.search.Count = r.Offset + r.Count
	}
	if rows, err = r.find(); err != nil {
		return nil, err
	}
	if !ordered {
		if rows, err = r.fetch(rows, false); err != nil {
			return nil, err
		}
		r.sort(rows)
	}
	for _, name := range r.Load {
		r.load = append(r.load, newSelector(r.ix.Schema, name))
	}
	rows, err = r.fetch(page(r.Request, rows), true)
	r.sort(rows) // some may have changed
	return rows, err
}

// find searches the index, and returns rows that have only a number and a score.
func (r *run) find() ([]Row, error) {
	var hits []plan.Hit
	var failure, err error
	r.seen, err = r.ix.worker.read(r.ctx, r.batch, func(f *plan.Fields) {
		r.total, hits, failure = f.Search(&r.search)
	})
	if err != nil {
		return nil, err
	}
	if counts := &r.ix.registry.Counts; r.Query.KNN != nil && r.Query.Filter != nil {
		chosen := &counts.Scanned
		if r.search.Scratch.Walked {
			chosen = &counts.Walked
		}
		chosen.Add(1)
	}
	rows := make([]Row, len(hits))
	for i, h := range hits {
		rows[i].doc, rows[i].Score = h.Doc, h.Distance
	}
	return rows, failure
}

// gone is the number of a row that no longer matches.
const gone = ^uint32(0)

// fetch reads the sort keys of rows and, with whole, their keys and values. Rows that have stopped matching since the
// search are left out, so that no reply shows values that contradict its query.
func (r *run) fetch(rows []Row, whole bool) (_ []Row, err error) {
	r.changed.Reset()
	for at := 0; at < len(rows) && err == nil; {
		if err = r.ctx.Err(); err == nil {
			r.hold(func() { at, err = r.fetchSlice(rows, at, whole) })
		}
	}
	if err == nil && r.changed.Len() > 0 {
		err = r.recheck(rows)
	}
	if err != nil {
		return nil, err
	}
	kept := slices.DeleteFunc(rows, func(row Row) bool { return row.doc == gone })
	r.total -= len(rows) - len(kept)
	return kept, nil
}

// fetchSlice reads some rows from one on, and returns the next. The engine lock is held.
func (r *run) fetchSlice(rows []Row, at int, whole bool) (next int, err error) {
	ix := r.ix
	if ix.dropped {
		return at, errDropped
	}
	in, nowMs := &ix.registry.reader, ix.registry.engine.NowMs()
	for end, size := min(at+fetchRows, len(rows)), 0; at < end && size < fetchBytes; at++ {
		row := &rows[at]
		d, en := r.current(row.doc, nowMs)
		if d == nil {
			row.doc = gone
			continue
		}
		if d.last > r.seen {
			values, _ := in.indexed(ix, en, nowMs)
			r.changed.Set(uint32(at), values)
		}
		if r.SortBy != nil {
			row.SortKey, row.HasSortKey = in.text(en, &ix.selectors[r.SortBy.Number], nowMs)
		}
		if whole {
			size += r.fill(row, en, nowMs) + r.rescore(row, en)
		}
		size += len(row.SortKey)
	}
	return at, nil
}

// current returns the document that the search has found under a number, brought up to date, with its entry. It returns
// nil if the key is gone, even if the number has gone to another.
func (r *run) current(number uint32, nowMs int64) (*document, store.Entry) {
	ix := r.ix
	d := ix.docs.at(number)
	if d == nil || d.first == 0 || d.first > r.seen {
		return nil, store.Entry{}
	}
	en := ix.entry(d)
	if d.dirty || ix.docs.isDue(d, nowMs) || !ix.holds(en, d.hash) {
		if ix.registry.schedule(ix); !ix.refresh(d, en) {
			return nil, store.Entry{}
		}
	}
	return d, en
}

// fill reads the key and the values of a row, and returns their size.
func (r *run) fill(row *Row, en store.Entry, nowMs int64) (size int) {
	in := &r.ix.registry.reader
	if row.Key = string(en.Key()); r.LoadAll {
		row.Values = in.all(nil, en, nowMs)
	}
	for i := range r.load {
		if _, loaded := row.Get(r.load[i].name); loaded {
			continue
		}
		if text, ok := in.text(en, &r.load[i], nowMs); ok {
			row.Values = append(row.Values, Value{r.load[i].name, text})
		}
	}
	for _, v := range row.Values {
		size += len(v.Text)
	}
	return size + len(row.Key) + lookupBytes*(len(r.load)+len(row.Values))
}

// rescore gives a row its exact distance where the index knows only an approximate one, and returns the bytes read.
// A vector that has stopped fitting its field has changed, and is left to recheck.
func (r *run) rescore(row *Row, en store.Entry) (size int) {
	knn := r.Query.KNN
	if knn == nil || !plan.IsPacked(r.ix.Schema, knn.Field) {
		return 0
	}
	field, _ := hashes.Of(en.Value()).Find(r.ix.selectors[knn.Field.Number].raw)
	row.Score, _ = r.search.Scratch.Distance(field.Value)
	return len(field.Value)
}

// recheck runs the query on an index of the changed rows alone. That needs no second way to evaluate a filter.
func (r *run) recheck(rows []Row) error {
	few, err := plan.New(r.ix.Schema, r.ix.Lexer)
	if err != nil {
		return errNoMemory(err)
	}
	defer few.Close()
	few.Apply(&r.changed)
	s := r.search
	s.Count, s.OrderBy = All, nil
	_, hits, err := few.Search(&s)
	matches := map[uint32]bool{}
	for _, h := range hits {
		matches[h.Doc], rows[h.Doc].Score = true, h.Distance
	}
	for at := range few.Documents {
		if !matches[at] {
			rows[at].doc = gone
		}
	}
	return err
}
