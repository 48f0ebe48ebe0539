package search

import (
	"context"
	"strings"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
)

const profileCommand = "ft.profile"

// The commands that show how a query is parsed, and what it costs.
var (
	Explain = explaining("ft.explain", "Shows how a query is read.",
		func(w *resp.Writer, tree string) { w.BulkString(tree) })
	ExplainCLI = explaining("ft.explaincli", "Is FT.EXPLAIN with an array of lines.", func(w *resp.Writer, tree string) {
		lines := strings.Split(tree, "\n")
		w.Array(len(lines))
		for _, line := range lines {
			simple(w, line)
		}
	})
	Profile = engine.Command{
		Spec: command.Spec{
			Name: profileCommand, Since: sinceAdded, Complexity: "That of the query.",
			Summary: "Runs FT.SEARCH or FT.AGGREGATE, and adds the time that it took.",
			Arity:   -5, Flags: command.Readonly | command.DenyOOM,
			Args: []command.Arg{
				indexArg, command.OneOf("kind", command.Token("search", "SEARCH"), command.Token("aggregate", "AGGREGATE")),
				command.Token("limited", "LIMITED").Opt(), command.Str("query").Tok("QUERY"),
				command.Str("option").Many().Opt(),
			},
		},
		Run: handler((*module).profile),
	}
)

func explaining(name, summary string, write func(w *resp.Writer, tree string)) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: sinceAdded, Complexity: "O(N) for N bytes of the query", Summary: summary,
			Arity: -3, Flags: command.Readonly,
			Args: []command.Arg{indexArg, command.Str("query"), command.Str("option").Many().Opt()},
		},
		Run: handler(func(m *module, c *engine.Call) error {
			args := arguments(c)
			ix, err := m.index(c, args.Words[0])
			if err != nil {
				return err
			}
			args.At = 2
			req, _, err := m.parseSearch(c, ix, args.Words[1], args)
			if err == nil {
				write(c.Reply, req.Query.Explain(ix.Schema))
			}
			return err
		}),
	}
}

func (m *module) profile(c *engine.Call) error {
	begun, args := time.Now(), arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 1
	kind, err := args.OneOf("SEARCH", "AGGREGATE")
	args.Take("LIMITED") // LIMITED is ignored: it omits details that this profile never has.
	if err == nil {
		_, err = args.OneOf("QUERY")
	}
	var source string
	if err == nil {
		source, err = args.Next()
	}
	if err != nil {
		return err
	}
	var req *request
	var reply replier
	if kind == "SEARCH" {
		var l *listing
		req, l, err = m.parseSearch(c, ix, source, args)
		reply = l.write
	} else {
		req, err = m.parseAggregation(c, ix, source, args)
		reply = req.streamResult
	}
	if err != nil {
		return err
	}
	if req.keep != nil {
		return errUnexpected("WITHCURSOR")
	}
	p := profile{req: req, layout: m.layout(c), begun: begun, parsed: time.Now()}
	return m.runWhole(c, req, func(ctx context.Context, w *resp.Writer, res *search.Result) error {
		p.found, p.matches = time.Now(), res.Total
		return p.write(w, func() error { return reply(ctx, w, res) })
	})
}

// profile holds the timings of a query's steps for FT.PROFILE. The reply has the layout of RediSearch 2, which clients
// expect of a server whose redis_version is below 8.
type profile struct {
	req *request
	layout
	begun, parsed, found time.Time
	matches              int
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// write writes the query's reply and the profile: as an array of the two, or as one more member of the reply's map.
func (p *profile) write(w *resp.Writer, reply func() error) error {
	if !p.maps {
		w.Array(2)
	}
	if err := reply(); err != nil {
		return err
	}
	if p.maps {
		w.Simple("profile")
	}
	lines := []struct {
		name string
		took time.Duration
	}{
		{"Total profile time", time.Since(p.begun)}, {"Parsing time", p.parsed.Sub(p.begun)},
		{"Search time", p.found.Sub(p.parsed)}, {"Reply time", time.Since(p.found)},
	}
	p.beginTuples(w, len(lines)+1)
	for _, line := range lines {
		p.beginTuple(w, line.name)
		w.Double(milliseconds(line.took))
	}
	p.beginTuple(w, "Iterators profile")
	if p.maps {
		w.Array(1)
	}
	tree := p.req.Query.Explain(p.req.ix.Schema)
	root := beginMap(w)
	defer root.end()
	root.word("Type", rootOf(tree))
	root.double("Time", milliseconds(p.found.Sub(p.parsed)))
	root.number("Counter", p.matches)
	root.name("Query").BulkString(tree)
	return nil
}

// rootOf names the outermost operation of a query's tree.
func rootOf(tree string) string {
	for name := range strings.FieldsSeq("INTERSECT UNION NOT OPTIONAL NUMERIC TAG GEO VECTOR <WILDCARD>") {
		if strings.HasPrefix(tree, name) {
			return strings.Trim(name, "<>")
		}
	}
	return "TEXT"
}
