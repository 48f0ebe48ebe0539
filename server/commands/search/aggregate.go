package search

import (
	"context"
	"iter"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/aggregate"
	"valkey/server/search/schema"
)

// Aggregate is FT.AGGREGATE.
var Aggregate = engine.Command{
	Spec: command.Spec{
		Name: "ft.aggregate", Since: "1.1.0",
		Complexity: "O(M) for M matches, and O(M log M) with SORTBY",
		Summary:    "Computes, filters, groups and sorts the fields of the keys that match a query.",
		Arity:      -3,
		Flags:      command.Readonly | command.DenyOOM,
		Args: slices.Concat([]command.Arg{indexArg, command.Str("query")}, optionArgs, []command.Arg{
			command.Token("addscores", "ADDSCORES").Opt(),
			command.Block("cursor", command.Token("withcursor", "WITHCURSOR"),
				command.Int("count").Tok("COUNT").Opt(), command.Int("milliseconds").Tok("MAXIDLE").Opt()).Opt(),
			command.OneOf("load", command.Token("all", "*"),
				command.Block("fields", command.Int("count"), command.Str("field").Many())).Tok("LOAD").Opt(),
			command.OneOf("stage",
				command.Block("apply", command.Str("expression"), command.Str("name").Tok("AS")).Tok("APPLY"),
				command.Str("filter").Tok("FILTER"),
				command.Block("groupby", command.Int("count"), command.Str("field").Many().Opt(),
					command.Block("reduce", command.Str("function").Tok("REDUCE"), command.Int("count"),
						command.Str("argument").Many().Opt(), command.Str("name").Tok("AS").Opt()).Many().Opt(),
				).Tok("GROUPBY"),
				command.Block("sortby", command.Int("count"), command.Str("key").Many(),
					command.Int("rows").Tok("MAX").Opt()).Tok("SORTBY"),
				command.Block("limit", command.Int("offset"), command.Int("count")).Tok("LIMIT"),
			).Many().Opt(),
		}),
	},
	Run: handler((*module).aggregate),
}

func (m *module) aggregate(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 2
	a := &aggregation{options: m.newOptions()}
	req, err := a.parse(m, c, ix, args.Words[1], args)
	if err != nil {
		return err
	}
	return m.run(c, req, a.presort(req))
}

// aggregation holds the parsed arguments that are specific to FT.AGGREGATE.
type aggregation struct {
	clauses aggregate.Clauses
	options *options
	// paging is nil without WITHCURSOR.
	paging *paging
	// readsAll is true if a stage needs every row, or if LIMIT asks only for the number of rows. RediSearch then reports
	// the total count of rows.
	readsAll bool

	order *aggregate.Order
	// total is the number of all matches, if the reply needs that number but the pipeline sees only the top rows (see
	// presort). Otherwise it is 0.
	total int
}

// presortedRowsMax is the most rows that the index sorts on behalf of an aggregation. The limit is needed because those
// rows are read before they count against the aggregation's memory limit.
const presortedRowsMax = 1000

// presort lets the index do the sorting, where it can, if the pipeline begins with SORTBY. Only the top rows are then
// read, not all matches. It returns the function that writes the reply.
func (a *aggregation) presort(req *request) replier {
	o := a.order
	if o == nil || o.Rows > presortedRowsMax || req.Query.KNN != nil {
		return req.streamResult
	}
	req.SortBy = o.Field
	req.Descending = o.Descending
	req.Count = o.Rows
	return func(ctx context.Context, w *resp.Writer, res *search.Result) error {
		if o.Counted {
			a.total = res.Total
		}
		return req.streamResult(ctx, w, res)
	}
}

func (a *aggregation) take(args *schema.Args) (taken bool, err error) {
	if args.Take("WITHCURSOR") {
		a.paging, err = takePaging(args)
		return true, err
	}
	switch strings.ToUpper(args.Words[args.At]) {
	case "ADDSCORES":
		a.options.Scores = true
	case "GROUPBY", "SORTBY":
		a.readsAll = true
	case "LIMIT":
		a.readsAll = a.readsAll || args.Left() > 2 && args.Words[args.At+2] == "0"
	}
	return a.clauses.Take(args)
}

// parseAggregation parses a query and the clauses after it into a request that streams its reply.
func (m *module) parseAggregation(
	c *engine.Call, ix *search.Index, source string, args *schema.Args,
) (*request, error) {
	return (&aggregation{options: m.newOptions()}).parse(m, c, ix, source, args)
}

func (a *aggregation) parse(
	m *module, c *engine.Call, ix *search.Index, source string, args *schema.Args,
) (*request, error) {
	o := a.options
	o.Unranked = true
	if err := o.takeAll(args, a.take); err != nil {
		return nil, err
	}
	req, err := o.request(ix, source)
	if err != nil {
		return nil, err
	}
	p, err := a.clauses.Compile(aggregate.Source{
		Schema: ix.Schema, Params: o.Params, Numbers: req.Query.Distances, Redis: o.Redis,
		Count: o.withCount || o.Redis && a.readsAll,
	})
	if err != nil {
		return nil, err
	}
	req.Load = p.Load
	req.LoadAll = p.LoadAll
	req.Count = min(p.RowsNeeded, search.All)
	req.claim, a.order = m.newClaim(), p.Order
	p.HasRoom = req.claim.headroom.Heap
	p.Claim = req.claim.grow
	p.Seed = c.Server.Rand.Uint64()
	layout := m.layout(c)
	write := func(w *resp.Writer, t table) { t.write(w, layout) }
	if a.paging != nil {
		k := m.cursors.prepare(c, ix, *a.paging)
		write = func(w *resp.Writer, t table) { k.fill(t).write(w, layout) }
		req.keep = func() error { return m.cursors.keep(k) }
	}
	req.stream = func(ctx context.Context, w *resp.Writer, matches iter.Seq[search.Row]) error {
		rows, total, err := p.RunCounting(documentsOf(matches), func() bool { return ctx.Err() != nil })
		if err == nil {
			write(w, table{pipeline: p, rows: rows, total: max(total, a.total)})
		}
		return err
	}
	return req, nil
}

func documentsOf(rows iter.Seq[search.Row]) iter.Seq[aggregate.Document] {
	return func(yield func(aggregate.Document) bool) {
		var row search.Row
		var numbers []float64
		fields := fieldsOf(&row)
		for row = range rows {
			numbers = numbers[:0]
			for _, distance := range row.Distances {
				numbers = append(numbers, float64(distance))
			}
			if !yield(aggregate.Document{Key: row.Key, Rank: row.Relevance, Numbers: numbers, Fields: fields}) {
				return
			}
		}
	}
}

func fieldsOf(row *search.Row) iter.Seq2[string, string] {
	return func(yield func(identifier, text string) bool) {
		for _, v := range row.Values {
			if !yield(v.Name, v.Text) {
				return
			}
		}
	}
}

// table holds the output rows of a pipeline, and the total to report for them.
type table struct {
	pipeline *aggregate.Pipeline
	rows     []aggregate.Row
	total    int
}

// write writes the number of rows, and the names and values of each.
func (t table) write(w *resp.Writer, l layout) {
	if l.maps {
		l.writeRowMaps(w, t.total, len(t.rows), func(i int, p *pairs) {
			t.writeRow(p.name("extra_attributes"), l, t.rows[i])
		})
		return
	}
	w.Array(1 + len(t.rows))
	w.Int(int64(t.total))
	for _, row := range t.rows {
		t.writeRow(w, l, row)
	}
}

func (t table) writeRow(w *resp.Writer, l layout, row aggregate.Row) {
	n := 0
	for range t.pipeline.Fields(row) {
		n++
	}
	l.beginValues(w, n)
	for name, v := range t.pipeline.Fields(row) {
		if l.redis {
			w.BulkString(name)
		} else {
			simple(w, name)
		}
		writeAggregated(w, v)
	}
}

func writeAggregated(w *resp.Writer, v aggregate.Value) {
	switch v.Kind {
	case aggregate.Missing, aggregate.Null:
		w.Null()
	case aggregate.Number, aggregate.String:
		w.BulkString(v.String())
	case aggregate.List:
		w.Array(len(v.Items()))
		for _, item := range v.Items() {
			writeAggregated(w, item)
		}
	}
}
