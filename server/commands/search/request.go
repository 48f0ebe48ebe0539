package search

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
)

// request is a parsed query on an index, plus the options for running it.
type request struct {
	search.Request
	ix *search.Index
	// source is the text of the query, which other shards parse for themselves.
	source  string
	options *options
	// namesSlots is set for a shard's part of a query, if the asker has said which slots that has to cover.
	namesSlots bool

	// stream, unless nil, writes the reply from rows that are read on demand. It is used instead of a replier when the
	// rows need not all be known first.
	stream func(ctx context.Context, w *resp.Writer, rows iter.Seq[search.Row]) error
	// claim counts the memory of an aggregation, and is nil for other queries.
	claim *claim
	// keep, unless nil, runs under the engine lock once the query has succeeded. An aggregation uses it to register its
	// cursor.
	keep func() error
}

// request parses a query into a request for all of its matches, without any values.
func (o *options) request(ix *search.Index, source string) (*request, error) {
	c := o.config
	if all := o.synonyms(ix); len(all) > 0 {
		o.Synonyms = all.of
	}
	if len(o.Params) > 0 && query.HasVectorClause(source) {
		o.admitVectors()
	}
	bytes, terms := c.SearchQueryBounds(c.SearchQueryStringBytes, c.SearchQueryStringTermsCount)
	q, err := query.Parse(source, ix.Schema, ix.Lexer, o.Options, query.Limits{
		Bytes: bytes, Depth: int(c.SearchQueryStringDepth),
		Terms: terms, Fuzziness: int(c.SearchFuzzyMaxDistance),
		TagPrefixBytes: int(c.SearchTagMinPrefixLength), K: int(c.SearchMaxVectorKnn), EF: int(c.SearchMaxVectorEfRuntime),
	})
	if err != nil {
		return nil, err
	}
	return &request{
		Request: search.Request{
			Query: q, Count: search.All, Expansions: int(c.SearchMaxTermExpansions),
			Arrays: o.Redis && o.Dialect >= arraysDialect && ix.Schema.JSON,
		},
		ix: ix, source: source, options: o,
	}, nil
}

// replier writes the reply for a result, outside the engine lock. ctx ends at the command's timeout.
type replier func(ctx context.Context, w *resp.Writer, res *search.Result) error

// streamResult is a [replier] that passes an already collected result to req.stream.
func (req *request) streamResult(ctx context.Context, w *resp.Writer, res *search.Result) error {
	return req.stream(ctx, w, slices.Values(res.Rows))
}

// isOrdered reports whether all rows must be known before the first can be returned, so that they cannot be streamed.
func (req *request) isOrdered() bool { return req.Query.KNN != nil || req.SortBy != nil }

// finder finds the result of a request, outside the engine lock.
type finder func(ctx context.Context) (*search.Result, error)

func (m *module) answersAlone(req *request) bool { return req.options.localOnly || m.isLocal(req.ix) }

// finder returns the function that computes req's result, from all shards in a cluster. The request gets its place in
// the local index's queue (see search.Turn) at once, so the caller must hold the engine lock.
func (m *module) finder(c *engine.Call, req *request) (finder, error) {
	switch {
	case m.answersAlone(req):
		turn := enter(c, req.ix)
		return func(ctx context.Context) (*search.Result, error) {
			res, err := req.search(ctx, turn, &req.Request)
			return res, cmp.Or(err, m.checkSlots(req, turn))
		}, nil
	case inline(c):
		return nil, errCannotWait
	}
	return m.gather(req, c.Client.HasShardPorts()), nil
}

// checkSlots is due when this node has answered req alone. It fails if a move of slots may have taken some of the keys
// away meanwhile, or brought some that another shard has answered for.
func (m *module) checkSlots(req *request, turn *search.Turn) (err error) {
	switch {
	case req.namesSlots && turn.HaveSlotsMoved():
		return errInconsistent
	case req.options.consistent && !req.options.localOnly && turn.HaveSlotsMoved():
		m.server.Workers.Hold(func() {
			if !m.isLocal(req.ix) {
				err = errKeysLeft
			}
		})
	}
	return err
}

// search runs part, this node's share of the query, and returns its rows. An aggregation may read every document, so
// its rows are charged to the memory budget as they are read.
func (req *request) search(ctx context.Context, turn *search.Turn, part *search.Request) (*search.Result, error) {
	if req.claim == nil || req.isOrdered() {
		return turn.Search(ctx, part)
	}
	res := &search.Result{}
	err := turn.Stream(ctx, part, func(rows iter.Seq[search.Row]) error {
		for row := range rows {
			if err := req.claim.growBy(row); err != nil {
				return err
			}
			res.Rows, res.Total = append(res.Rows, row), res.Total+1
		}
		return nil
	})
	return res, err
}

// run answers req. It streams the rows through req.stream if it can, and otherwise collects the whole result for reply.
func (m *module) run(c *engine.Call, req *request, reply replier) error {
	if req.stream == nil || req.isOrdered() || !m.answersAlone(req) {
		return m.runWhole(c, req, reply)
	}
	turn := enter(c, req.ix)
	return m.startQuery(c, req, func(ctx context.Context, w *resp.Writer) error {
		err := turn.Stream(ctx, &req.Request, func(rows iter.Seq[search.Row]) error { return req.stream(ctx, w, rows) })
		return cmp.Or(err, m.checkSlots(req, turn))
	})
}

// runWhole collects the whole result of req, and passes it to reply.
func (m *module) runWhole(c *engine.Call, req *request, reply replier) error {
	find, err := m.finder(c, req)
	if err != nil {
		return err
	}
	return m.startQuery(c, req, func(ctx context.Context, w *resp.Writer) error {
		res, err := find(ctx)
		if err != nil {
			return err
		}
		return reply(ctx, w, res)
	})
}

func (m *module) startQuery(c *engine.Call, req *request, work func(context.Context, *resp.Writer) error) error {
	j := &job{query: true, work: work, keep: req.keep}
	if req.claim != nil {
		j.work = func(ctx context.Context, w *resp.Writer) error { return req.claim.end(work(ctx, w)) }
	}
	m.queries.begin(req.Query)
	return m.start(c, req.options.timeout, j)
}
