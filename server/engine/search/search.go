package search

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
	"valkey/server/search/schema"
)

// Search is FT.SEARCH.
var Search = engine.Command{
	Spec: command.Spec{
		Name: "ft.search", Since: since,
		Complexity: "O(M) for M matches; a KNN query on an HNSW field takes O(log N) for N vectors",
		Summary:    "Returns the keys of an index that match a query.",
		Arity:      -3,
		Flags:      command.Readonly | command.DenyOOM,
		Args: slices.Concat([]command.Arg{indexArg, command.Str("query")}, optionArgs, []command.Arg{
			command.Token("nocontent", "NOCONTENT").Opt(),
			command.Token("withsortkeys", "WITHSORTKEYS").Opt(),
			command.Block("return", command.Int("count"),
				command.Block("returned", command.Str("field"), command.Str("name").Tok("AS").Opt()).Many().Opt(),
			).Tok("RETURN").Opt(),
			command.Block("sortby", command.Str("field"),
				command.OneOf("order", command.Token("asc", "ASC"), command.Token("desc", "DESC")).Opt()).Tok("SORTBY").Opt(),
			command.Block("limit", command.Int("offset"), command.Int("count")).Tok("LIMIT").Opt(),
		}),
	},
	Run: handler((*module).search),
}

const defaultCount = 10

// listing is what FT.SEARCH shows of its matches.
type listing struct {
	offset, count int
	noContent     bool
	sortKeys      bool
	returns       []returned // nil for every field
	sortBy        string
	sorted        bool
	descending    bool

	knn *query.KNN
}

// returned is a value in a reply.
type returned struct{ identifier, name string }

func (m *module) search(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	o, l := m.newOptions(), &listing{count: defaultCount}
	for args.At = 2; args.More(); {
		taken, err := o.take(args)
		if !taken {
			err = l.take(args, ix.Schema)
		}
		if err != nil {
			return err
		}
	}
	req, err := o.request(ix, args.Words[1])
	if err != nil {
		return err
	}
	if err := l.shape(req); err != nil {
		return err
	}
	return m.run(c, req, l.write)
}

func (l *listing) take(args *schema.Args, s *schema.Schema) (err error) {
	word, _ := args.Next()
	option := strings.ToUpper(word)
	switch option {
	case "NOCONTENT":
		l.noContent = true
	case "WITHSORTKEYS":
		l.sortKeys = true
	case "LIMIT":
		if l.offset, err = args.Int(); err == nil {
			l.count, err = args.Int()
		}
	case "SORTBY":
		l.sortBy, err = args.Next()
		l.sorted, l.descending = true, !args.Take("ASC") && args.Take("DESC")
	case "RETURN":
		err = l.takeReturns(args, s)
	default:
		return errUnexpected(word)
	}
	return schema.ValueError(option, err)
}

func (l *listing) takeReturns(args *schema.Args, s *schema.Schema) error {
	words, whole, err := args.List()
	switch {
	case err != nil:
		return err
	case !whole:
		return schema.ErrMissingArgument
	case len(words) == 0:
		l.noContent = true
	}
	for list := (schema.Args{Words: words}); list.More(); {
		name, _ := list.Next()
		r := returned{identifier: name, name: name}
		if f := s.Field(name); f != nil {
			r.identifier = f.Identifier
		}
		if list.Take("AS") {
			if r.name, err = list.Next(); err != nil {
				return errReturnAs
			}
		}
		l.returns = append(l.returns, r)
	}
	return nil
}

// isScore reports whether a name is that of the distance.
func (l *listing) isScore(name string) bool { return l.knn != nil && name == l.knn.As }

// shape has a request ask for what the listing shows.
func (l *listing) shape(req *request) error {
	if unused := req.Query.Unused; len(unused) > 0 {
		return query.ErrUnusedParam(unused[0])
	}
	l.knn = req.Query.KNN
	req.Offset, req.Count, req.Descending = l.offset, l.count, l.descending
	if l.sorted && !l.isScore(l.sortBy) {
		if req.SortBy = req.ix.Schema.Field(l.sortBy); req.SortBy == nil {
			return query.ErrNoField(l.sortBy)
		}
	}
	if l.noContent {
		return nil
	}
	req.LoadAll = l.returns == nil
	for _, r := range l.returns {
		if !l.isScore(r.identifier) {
			req.Load = append(req.Load, r.identifier)
		}
	}
	return nil
}

// write writes the number of matches, and for each row its key, its sort key and its values.
func (l *listing) write(_ context.Context, w *resp.Writer, res *search.Result) error {
	parts := 1
	if l.sortKeys {
		parts++
	}
	if !l.noContent {
		parts++
	}
	w.Array(1 + parts*len(res.Rows))
	w.Int(int64(res.Total))
	var values []search.Value
	for i := range res.Rows {
		row := &res.Rows[i]
		w.BulkString(row.Key)
		if l.sortKeys && l.isScore(l.sortBy) {
			w.BulkString("#" + formatScore(row.Score))
		} else if l.sortKeys {
			w.BulkString("#" + row.SortKey)
		}
		if !l.noContent {
			values = l.appendValues(values[:0], row)
			writeValues(w, values)
		}
	}
	return nil
}

func (l *listing) appendValues(values []search.Value, row *search.Row) []search.Value {
	if l.returns == nil {
		if l.knn != nil {
			values = append(values, search.Value{Name: l.knn.As, Text: formatScore(row.Score)})
		}
		return append(values, row.Values...)
	}
	for _, r := range l.returns {
		if l.isScore(r.identifier) {
			values = append(values, search.Value{Name: r.name, Text: formatScore(row.Score)})
		} else if text, ok := row.Get(r.identifier); ok {
			values = append(values, search.Value{Name: r.name, Text: text})
		}
	}
	return values
}

func writeValues(w *resp.Writer, values []search.Value) {
	w.Array(2 * len(values))
	for _, v := range values {
		w.BulkString(v.Name)
		w.BulkString(v.Text)
	}
}

// formatScore has twelve digits, as in valkey-search: more than a float32 needs to be read back exactly.
func formatScore(distance float32) string { return strconv.FormatFloat(float64(distance), 'g', 12, 64) }
