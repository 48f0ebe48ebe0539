package search

import (
	"math"
	"slices"

	"valkey/internal/clock"
	"valkey/server/search/plan"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
)

// gone is the Row.doc value that marks a row which no longer matches the query.
const gone = ^uint32(0)

// fetch reads the rows' sort keys from the keyspace and, if whole is true, their keys and values too. It drops rows
// that have stopped matching since the search, so that no reply shows values that contradict its query.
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

// fetchSlice reads a bounded number of rows, starting at rows[at], and returns the index of the first unread row. The
// caller holds the engine lock.
func (r *run) fetchSlice(rows []Row, at int, whole bool) (next int, err error) {
	ix := r.ix
	if ix.dropped {
		return at, ErrDropped
	}
	in, nowMs := &ix.registry.reader, ix.registry.server.Wall()
	size := 0
	for end := min(at+fetchRows, len(rows)); at < end && size < fetchBytes; at++ {
		row := &rows[at]
		d, en := r.current(row.doc, nowMs)
		// The document id may have been reused for another key since numbersOf looked it up.
		if d == nil || !r.Query.Admits(en.Key()) {
			row.doc = gone
			continue
		}
		if d.last > r.seen {
			values, _ := in.indexed(ix, en, nowMs)
			r.changed.Set(uint32(at), values)
		}
		if r.SortBy != nil {
			row.SortKey, row.HasSortKey = in.sortKey(ix, r.SortBy, en, nowMs)
		}
		if whole {
			size += r.fill(row, en, nowMs) + r.rescore(row, en)
		}
		size += len(row.SortKey)
	}
	if !ix.registry.server.Memory.CanAllocate(size) { // The next time slice will probably need as much again.
		return at, ErrNoRoom
	}
	return at, nil
}

// current returns the up-to-date document and the store entry for a document id that the search found. It returns nil
// if the key is gone, even if the id has since been reused for another key.
func (r *run) current(number uint32, nowMs clock.Wall) (*document, store.Entry) {
	ix := r.ix
	d := ix.docs.at(number)
	if d == nil || d.first == 0 || d.first > r.seen {
		return nil, store.Entry{}
	}
	en := ix.entry(d)
	if d.dirty || ix.docs.isDue(d, nowMs) || !ix.holds(en, d.hash) {
		ix.registry.schedule(ix)
		if !ix.refresh(d, en) {
			return nil, store.Entry{}
		}
	}
	return d, en
}

// fill reads the key and the values of a row, and returns their size.
func (r *run) fill(row *Row, en store.Entry, nowMs clock.Wall) (size int) {
	in := &r.ix.registry.reader
	row.Key = string(en.Key())
	if r.LoadAll {
		row.Values = in.all(nil, en, nowMs, r.Arrays)
	}
	for i := range r.load {
		if _, loaded := row.Get(r.load[i].name); loaded {
			continue
		}
		if text, ok := in.text(r.Request, en, &r.load[i], nowMs); ok {
			row.Values = append(row.Values, Value{r.load[i].name, text})
		}
	}
	for _, v := range row.Values {
		size += len(v.Text)
	}
	return size + len(row.Key) + lookupBytes*(len(r.load)+len(row.Values))
}

// rescore replaces a row's approximate distances, which come from vectors rounded to 16 bits, with exact ones computed
// from the key. It returns the bytes read. A vector that is no longer valid for its field has changed, so recheck deals
// with it.
func (r *run) rescore(row *Row, en store.Entry) (size int) {
	for i, approximate := range row.Distances {
		f, n := r.Query.Measured(i)
		if !plan.IsPacked(r.ix.Schema, f) || math.IsNaN(float64(approximate)) {
			continue
		}
		field, _ := hashes.Of(en.Value()).Find(r.ix.selectors[f.Number].raw, new(block.Digits))
		row.Distances[i], _ = r.search.Scratches[i].Distance(field.Value)
		if n != nil && row.Distances[i] > n.Within.Radius && r.Query.Filter.Requires(n) {
			row.doc = gone
		}
		size += len(field.Value)
	}
	return size
}

// recheck marks the changed rows that no longer match as gone. It runs the query on a temporary index of just those
// rows, which avoids a second implementation of filters. The rows keep their relevance, since that depends on all other
// documents.
func (r *run) recheck(rows []Row) error {
	few, err := plan.New(r.ix.Schema, r.ix.Lexer, r.ix.registry.server.Memory.Headroom().Mappable)
	if err != nil {
		return errNoMemory(err)
	}
	defer few.Close()
	few.Apply(&r.changed)
	q, s := *r.Query, &r.search
	q.Scored, q.Ranked = false, false
	found, err := few.Search(&plan.Search{
		Query: &q, Count: All, Expansions: s.Expansions, Stop: s.Stop, Scratches: s.Scratches,
	})
	if err != nil {
		return err
	}
	matches := map[uint32]bool{}
	for _, h := range found.Hits {
		matches[h.Doc] = true
		for i := range q.Distances {
			// For a field indexed with 16-bit vectors, rescore has already computed the exact distance.
			if f, _ := q.Measured(i); !plan.IsPacked(r.ix.Schema, f) {
				rows[h.Doc].Distances[i] = found.Distance(i, h.Doc)
			}
		}
	}
	for at := range few.Documents {
		if !matches[at] {
			rows[at].doc = gone
		}
	}
	return nil
}
