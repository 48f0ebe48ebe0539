package search

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/aggregate"
	"valkey/server/search/query"
	"valkey/server/search/schema"
)

// Hybrid is FT.HYBRID.
var Hybrid = engine.Command{
	Spec: command.Spec{
		Name: "ft.hybrid", Since: sinceAdded,
		Complexity: "That of FT.SEARCH for each of the two queries",
		Summary:    "Fuses the best matches of a text query with the nearest vectors.",
		Arity:      -7,
		Flags:      command.Readonly | command.DenyOOM,
		Args: []command.Arg{
			indexArg, command.Str("query").Tok("SEARCH"), command.Str("field").Tok("VSIM"), command.Str("vector"),
			command.Str("option").Many().Opt(),
		},
	},
	Run: handler((*module).hybrid),
}

const (
	// hybridDistance is the name under which the vector query yields its distance.
	hybridDistance = "__hybrid_distance"
	defaultFused   = "__score"
)

// hybrid holds the parsed arguments of FT.HYBRID:
//
//	SEARCH query [SCORER name] [YIELD_SCORE_AS name]
//	VSIM @field $vector [KNN n K k [EF_RUNTIME ef] | RANGE n RADIUS r [EPSILON e]] [FILTER query] [YIELD_SCORE_AS name]
//	[COMBINE RRF n [CONSTANT c] [WINDOW w] | COMBINE LINEAR n [ALPHA a] [BETA b] [WINDOW w]] [YIELD_SCORE_AS name]
//	the clauses and options of FT.AGGREGATE
type hybrid struct {
	text, scorer  string
	field, vector string
	filter        string
	// knn and within hold the settings of KNN and RANGE by name. At least one of them is nil.
	knn, within map[string]string
	fusion

	textAs, vectorAs, fusedAs string

	clauses       aggregate.Clauses
	loads, limits bool
}

func (m *module) hybrid(c *engine.Call) error {
	begun, args := time.Now(), arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 1
	h, o := &hybrid{fusion: defaultFusion}, m.newOptions()
	o.Redis = true // valkey-search has no FT.HYBRID, so it always follows RediSearch.
	o.admitVectors()
	for _, take := range []func(*schema.Args) error{h.takeSearch, h.takeVector, h.takeCombine} {
		if err := take(args); err != nil {
			return err
		}
	}
	namesScore := slices.ContainsFunc(args.Words[args.At:], func(word string) bool {
		return strings.Contains(word, defaultFused)
	})
	if err := o.takeAll(args, h.takeClause); err != nil {
		return err
	}
	p, err := h.compile(ix.Schema, o.Params, namesScore)
	if err != nil {
		return err
	}
	byText, byVector, err := h.requests(ix, o, p)
	if err != nil {
		return err
	}
	findText, err := m.finder(c, byText)
	if err != nil {
		return err
	}
	findVectors, err := m.finder(c, byVector)
	if err != nil {
		return err
	}
	held, metric := m.newClaim(), ix.Schema.Field(h.field).Vector.Metric
	p.HasRoom = held.headroom.Heap
	p.Claim = held.grow
	p.Seed = c.Server.Rand.Uint64()
	m.queries.hybrid++
	return m.start(c, o.timeout, &job{query: true, work: func(ctx context.Context, w *resp.Writer) error {
		texts, err := findText(ctx)
		if err != nil {
			return err
		}
		vectors, err := findVectors(ctx)
		if err != nil {
			return err
		}
		docs := h.documents(h.fuse(texts.Rows, vectors.Rows, metric))
		rows, total, err := p.RunCounting(slices.Values(docs), func() bool { return ctx.Err() != nil })
		if err == nil {
			writeFused(w, table{p, rows, total}, time.Since(begun))
		}
		return held.end(err)
	}})
}

func (h *hybrid) takeSearch(args *schema.Args) (err error) {
	if _, err = args.OneOf("SEARCH"); err == nil {
		h.text, err = args.Next()
	}
	for err == nil {
		switch {
		case args.Take("SCORER"):
			h.scorer, err = args.Next()
		case args.Take("YIELD_SCORE_AS"):
			h.textAs, err = args.Next()
		default:
			return nil
		}
	}
	return schema.ValueError("SEARCH", err)
}

func (h *hybrid) takeVector(args *schema.Args) (err error) {
	if _, err = args.OneOf("VSIM"); err == nil {
		h.field, _ = args.Next()
		h.vector, err = args.Next()
	}
	h.field = strings.TrimPrefix(h.field, "@")
	for err == nil {
		switch chosen := h.knn != nil || h.within != nil; {
		case !chosen && args.Take("KNN"):
			h.knn, err = takeSettings(args, "K", "EF_RUNTIME", "YIELD_SCORE_AS")
		case !chosen && args.Take("RANGE"):
			h.within, err = takeSettings(args, "RADIUS", "EPSILON", "YIELD_SCORE_AS")
		case h.filter == "" && args.Take("FILTER"):
			err = h.takeFilter(args)
		case args.Take("YIELD_SCORE_AS"):
			h.vectorAs, err = args.Next()
		case !strings.HasPrefix(h.vector, "$"):
			err = errVectorParam
		case h.within != nil && h.within["RADIUS"] == "":
			err = errNoRadius
		default:
			h.vectorAs = cmp.Or(h.vectorAs, h.knn["YIELD_SCORE_AS"], h.within["YIELD_SCORE_AS"])
			return nil
		}
	}
	return schema.ValueError("VSIM", err)
}

// takeFilter parses the argument of FILTER. That is either a query, or a count followed by a query and execution hints.
// The hints are ignored, since they do not change the result.
func (h *hybrid) takeFilter(args *schema.Args) (err error) {
	h.filter, err = args.Next()
	if n, notCount := strconv.Atoi(h.filter); notCount == nil && n > 0 && n <= args.Left() {
		h.filter, args.At = args.Words[args.At], args.At+n
	}
	return err
}

// takeSettings parses a count followed by that number of words, which form name-value pairs. Each name must be one of
// names.
func takeSettings(args *schema.Args, names ...string) (map[string]string, error) {
	words, err := takeList(args)
	values := map[string]string{}
	for list := (schema.Args{Words: words}); err == nil && list.More(); {
		var name string
		if name, err = list.OneOf(names...); err == nil {
			values[name], err = list.Next()
		}
	}
	return values, err
}

func (h *hybrid) takeCombine(args *schema.Args) (err error) {
	if !args.Take("COMBINE") {
		return nil
	}
	h.fusedAs, err = h.fusion.take(args)
	if err == nil && args.Take("YIELD_SCORE_AS") {
		h.fusedAs, err = args.Next()
	}
	return schema.ValueError("COMBINE", err)
}

func (h *hybrid) takeClause(args *schema.Args) (taken bool, err error) {
	switch strings.ToUpper(args.Words[args.At]) {
	case "LOAD":
		h.loads = true
	case "LIMIT":
		h.limits = true
	case "ADDSCORES":
		return false, nil
	}
	if args.Take("NOSORT") { // NOSORT allows any order, so it is ignored and the best rows still come first.
		return true, nil
	}
	return h.clauses.Take(args)
}

// compile returns the pipeline that processes the fused rows. Without LOAD, a row has its key and its combined score.
// With LOAD, it has only the values that the command names.
func (h *hybrid) compile(s *schema.Schema, params map[string]string, namesScore bool) (*aggregate.Pipeline, error) {
	var implied schema.Args
	if !h.loads {
		implied.Words = append(implied.Words, "LOAD", "1", "@__key")
	}
	if !h.limits {
		implied.Words = append(implied.Words, "LIMIT", "0", strconv.Itoa(defaultCount))
	}
	for implied.More() {
		if _, err := h.clauses.Take(&implied); err != nil {
			return nil, err
		}
	}
	if !h.loads || namesScore {
		h.fusedAs = cmp.Or(h.fusedAs, defaultFused)
	}
	names := slices.DeleteFunc([]string{h.textAs, h.vectorAs, h.fusedAs}, func(name string) bool { return name == "" })
	return h.clauses.Compile(aggregate.Source{Schema: s, Params: params, Numbers: names, Redis: true, Count: true})
}

// requests returns the text query and the vector query. Each asks for its best h.window rows, with the values that the
// pipeline needs.
func (h *hybrid) requests(ix *search.Index, o *options, p *aggregate.Pipeline) (byText, byVector *request, err error) {
	if f := ix.Schema.Field(h.field); f == nil || f.Type != schema.Vector {
		return nil, nil, query.ErrNoField(h.field)
	}
	ranking := *o
	ranking.Scores, ranking.UnscoredTags = true, true
	if h.scorer != "" {
		ranking.Scorer, ranking.words = h.scorer, slices.Concat(o.words, []string{"SCORER", h.scorer})
	}
	if byText, err = ranking.request(ix, h.text); err != nil {
		return nil, nil, err
	}
	if byVector, err = o.request(ix, h.vectorQuery()); err != nil {
		return nil, nil, err
	}
	byVector.SortByDistance = hybridDistance
	for _, req := range []*request{byText, byVector} {
		req.Load = p.Load
		req.LoadAll = p.LoadAll
		req.Count = h.window
	}
	return byText, byVector, nil
}

// vectorQuery translates the VSIM clause into a query string.
func (h *hybrid) vectorQuery() string {
	filter := ""
	if h.filter != "" && h.filter != "*" {
		filter = "(" + h.filter + ")"
	}
	if h.within != nil {
		attributes := "$YIELD_DISTANCE_AS: " + hybridDistance
		if epsilon, given := h.within["EPSILON"]; given {
			attributes += "; $EPSILON: " + epsilon
		}
		return "@" + h.field + ":[VECTOR_RANGE " + h.within["RADIUS"] + " " + h.vector + "]=>{" + attributes + "} " + filter
	}
	clause := "KNN " + cmp.Or(h.knn["K"], strconv.Itoa(defaultCount)) + " @" + h.field + " " + h.vector
	if ef, given := h.knn["EF_RUNTIME"]; given {
		clause += " EF_RUNTIME " + ef
	}
	return cmp.Or(filter, "*") + "=>[" + clause + " AS " + hybridDistance + "]"
}

// documents converts fused rows into the pipeline's input. Each document carries only the scores that have been given a
// name.
func (h *hybrid) documents(rows []fused) []aggregate.Document {
	docs := make([]aggregate.Document, len(rows))
	for i, row := range rows {
		docs[i] = aggregate.Document{Key: row.Key, Fields: fieldsOf(row.Row)}
		scores := []float64{row.relevance, row.similarity, row.score}
		for at, name := range []string{h.textAs, h.vectorAs, h.fusedAs} {
			if name != "" {
				docs[i].Numbers = append(docs[i].Numbers, scores[at])
			}
		}
	}
	return docs
}

func writeFused(w *resp.Writer, t table, took time.Duration) {
	p := beginMap(w)
	defer p.end()
	p.number("total_results", t.total)
	p.name("results").Array(len(t.rows))
	for _, row := range t.rows {
		t.writeRow(w, layout{redis: true, maps: w.Proto == 3}, row)
	}
	p.name("warnings").Array(0)
	p.double("execution_time", milliseconds(took))
}
