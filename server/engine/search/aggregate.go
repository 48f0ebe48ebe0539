package search

import (
	"context"
	"iter"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/aggregate"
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
	o := m.newOptions()
	var clauses aggregate.Clauses
	for args.At = 2; args.More(); {
		taken, err := o.take(args)
		if !taken {
			taken, err = clauses.Take(args)
		}
		if err != nil {
			return err
		}
		if !taken {
			return errUnexpected(args.Words[args.At])
		}
	}
	req, err := o.request(ix, args.Words[1])
	if err != nil {
		return err
	}
	source := aggregate.Source{Schema: ix.Schema, Params: o.Params}
	if knn := req.Query.KNN; knn != nil {
		source.ScoreName = knn.As
	}
	p, err := clauses.Compile(source)
	if err != nil {
		return err
	}
	req.Load, req.LoadAll, req.Count = p.Load, p.LoadAll, min(p.RowsNeeded, search.All)
	return m.run(c, req, func(ctx context.Context, w *resp.Writer, res *search.Result) error {
		rows, err := p.Run(documentsOf(res), func() bool { return ctx.Err() != nil })
		if err == nil {
			writeAggregation(w, p, rows)
		}
		return err
	})
}

func documentsOf(res *search.Result) iter.Seq[aggregate.Document] {
	return func(yield func(aggregate.Document) bool) {
		var row search.Row
		fields := func(yield func(identifier, text string) bool) {
			for _, v := range row.Values {
				if !yield(v.Name, v.Text) {
					return
				}
			}
		}
		for _, row = range res.Rows {
			if !yield(aggregate.Document{Key: row.Key, Score: row.Score, Fields: fields}) {
				return
			}
		}
	}
}

// writeAggregation writes the number of rows, and the names and values of each.
func writeAggregation(w *resp.Writer, p *aggregate.Pipeline, rows []aggregate.Row) {
	w.Array(1 + len(rows))
	w.Int(int64(len(rows)))
	for _, row := range rows {
		n := 0
		for range p.Fields(row) {
			n += 2
		}
		w.Array(n)
		for name, v := range p.Fields(row) {
			simple(w, name)
			writeAggregated(w, v)
		}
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
