package search

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/command"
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
		Args: slices.Concat([]command.Arg{indexArg, command.Str("query")}, optionArgs, markingArgs, []command.Arg{
			command.Token("nocontent", "NOCONTENT").Opt(),
			command.Token("withscores", "WITHSCORES").Opt(),
			command.Token("withpayloads", "WITHPAYLOADS").Opt(),
			command.Block("filter", command.Str("field"), command.Str("min"), command.Str("max")).Tok("FILTER").Opt(),
			command.Block("geofilter", command.Str("field"), command.Dbl("longitude"), command.Dbl("latitude"),
				command.Dbl("radius"), command.Str("unit")).Tok("GEOFILTER").Opt(),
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

func (m *module) search(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 2
	req, l, err := m.parseSearch(c, ix, args.Words[1], args)
	if err != nil {
		return err
	}
	return m.run(c, req, l.write)
}

// parseSearch parses the query of FT.SEARCH and the options after it.
func (m *module) parseSearch(
	c *engine.Call, ix *search.Index, source string, args *schema.Args,
) (*request, *listing, error) {
	o := m.newOptions()
	l := &listing{layout: m.layout(c), schema: ix.Schema, offset: "0", count: strconv.Itoa(defaultCount)}
	if err := o.takeAll(args, l.take); err != nil {
		return nil, nil, err
	}
	o.Scores = l.scores
	req, err := o.request(ix, source)
	if err != nil {
		return nil, nil, err
	}
	return req, l, l.shape(req)
}

func (l *listing) take(args *schema.Args) (taken bool, err error) {
	word, _ := args.Next()
	option := strings.ToUpper(word)
	switch option {
	case "NOCONTENT":
		l.noContent = true
	case "WITHSCORES":
		l.scores = true
	case "WITHPAYLOADS":
		l.payloads = true
	case "WITHSORTKEYS":
		l.sortKeys = true
	case "LIMIT":
		if l.offset, err = args.Next(); err == nil {
			l.count, err = args.Next()
		}
	case "SORTBY":
		l.sortBy, err = args.Next()
		l.sortBy = strings.TrimPrefix(l.sortBy, "@")
		l.sorted, l.descending = true, !args.Take("ASC") && args.Take("DESC")
	case "HIGHLIGHT":
		err = l.marking.takeHighlight(args)
	case "SUMMARIZE":
		err = l.marking.takeSummarize(args)
	case "FORMAT":
		_, err = args.OneOf("STRING")
	case "RETURN":
		err = l.takeReturns(args)
	default:
		args.At--
		return false, nil
	}
	return true, schema.ValueError(option, err)
}

func (l *listing) takeReturns(args *schema.Args) error {
	words, err := takeList(args)
	if err != nil {
		return err
	}
	l.noContent = l.noContent || len(words) == 0
	for list := (schema.Args{Words: words}); list.More(); {
		name, _ := list.Next()
		r := returned{identifier: name, name: name}
		if f := l.schema.Field(name); f != nil {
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

// shape validates the listing's options, and sets up req to fetch the page, the order and the values that the reply
// needs.
func (l *listing) shape(req *request) error {
	if err := l.limit(req); err != nil {
		return schema.ValueError("LIMIT", err)
	}
	for _, name := range req.Query.Unused {
		if !l.redis && l.offset != "$"+name && l.count != "$"+name {
			return query.ErrUnusedParam(name)
		}
	}
	if err := l.marking.prepare(req); err != nil {
		return err
	}
	l.distances = req.Query.Distances
	req.Descending = l.descending
	if l.sorted {
		if err := sortBy(req, l.sortBy); err != nil {
			return err
		}
	}
	if l.noContent {
		return nil
	}
	req.LoadAll = l.returns == nil
	for _, r := range l.returns {
		if !slices.Contains(l.distances, r.identifier) {
			req.Load = append(req.Load, r.identifier)
		}
	}
	return nil
}

// limit sets req.Offset and req.Count from LIMIT, resolving any $parameters.
func (l *listing) limit(req *request) (err error) {
	number := func(word string) (int, error) {
		if name, isParam := strings.CutPrefix(word, "$"); isParam {
			word = cmp.Or(req.options.Params[name], word)
		}
		return schema.Count(word)
	}
	if req.Offset, err = number(l.offset); err == nil {
		req.Count, err = number(l.count)
	}
	return err
}

// sortBy makes req order its rows by the distance or the field with the given name.
func sortBy(req *request, name string) error {
	if slices.Contains(req.Query.Distances, name) {
		req.SortByDistance = name
	} else if req.SortBy = req.ix.Schema.Field(name); req.SortBy == nil {
		return query.ErrNoField(name)
	}
	return nil
}
