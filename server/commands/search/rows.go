package search

import (
	"context"
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
	"valkey/server/search/schema"
)

// shardRows answers this shard's part of a query:
//
//	FT._SHARD ROWS index query definition count [SLOTS checksum] [SORTBY alias] [DESC] [ALL] [LOAD name]... options...
//
// definition and checksum are checksums of the index's definition and of this shard's slots, as the sender knows them.
// The reply is the number of matches and then, for each row, its key, the bits of its first distance, its sort key or
// nil, and an array of its names and values. That array may end with a nested array of the bits of the row's relevance
// and of all its distances, which release 0.3 neither sends nor reads.
var shardRows = engine.Command{
	Spec: command.Spec{
		Name: "rows", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "As FT.SEARCH.",
		Summary:    "Returns this shard's matches of a query.",
		Arity:      -6,
		Flags:      command.Readonly | command.DenyOOM,
		Args: []command.Arg{
			indexArg, command.Str("query"), command.Str("definition"), command.Int("count"),
			command.Str("option").Many().Opt(),
		},
	},
	Run: handler((*module).rows),
}

// Pseudo field names for options that release 0.3 lacks, but may safely ignore. Such an option is sent to a shard as a
// LOAD of its name, which an old shard treats as a field that no document has.
const (
	wishScores       = "\x00scores"
	wishUnscoredTags = "\x00unscored tags"
	wishUnranked     = "\x00unranked"
)

func rowsCommand(req *request, part *search.Request, n *topology.Node) []string {
	s := req.ix.Schema
	words := []string{shardCommand, "ROWS", s.Name, req.source, definitionChecksum(s), strconv.Itoa(part.Count)}
	if req.options.consistent {
		words = append(words, "SLOTS", slotsChecksum(n))
	}
	if part.SortBy != nil {
		words = append(words, "SORTBY", part.SortBy.Alias)
	}
	// With KNN a shard returns all of its rows, so it need not sort them.
	if part.SortByDistance != "" && part.Query.KNN == nil {
		words = append(words, "SORTBY", part.SortByDistance)
	}
	if req.options.Scores {
		words = append(words, "LOAD", wishScores)
	}
	if req.options.UnscoredTags {
		words = append(words, "LOAD", wishUnscoredTags)
	}
	if req.options.Unranked {
		words = append(words, "LOAD", wishUnranked)
	}
	if part.Descending {
		words = append(words, "DESC")
	}
	if part.LoadAll {
		words = append(words, "ALL")
	}
	for _, name := range part.Load {
		words = append(words, "LOAD", name)
	}
	return slices.Concat(words, req.options.words)
}

func (m *module) rows(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.sharedIndex(c, args.Words[0], args.Words[2])
	if err != nil {
		return err
	}
	args.At = 3
	part := shardPart{call: c, options: m.newOptions()}
	// Ignore this node's configured dialect and scorer: the sender names any that are not the built-in defaults.
	part.options.Dialect = 0
	part.options.Scorer = ""
	if part.count, err = args.Int(); err != nil {
		return err
	}
	if err := part.options.takeAll(args, part.take); err != nil {
		return err
	}
	req, err := part.options.request(ix, args.Words[1])
	if err == nil && part.sortBy != "" {
		err = sortBy(req, part.sortBy)
	}
	if err != nil {
		return err
	}
	req.Count = part.count
	req.Descending = part.descending
	req.Load = part.load
	req.LoadAll = part.loadAll
	req.namesSlots = part.namesSlots
	req.options.localOnly = true
	if req.options.Unranked {
		req.claim = m.newClaim()
	}
	return m.run(c, req, func(_ context.Context, w *resp.Writer, res *search.Result) error {
		writeRows(w, res, req.Query)
		return nil
	})
}

// shardPart holds the parsed arguments of FT._SHARD ROWS.
type shardPart struct {
	call    *engine.Call
	options *options

	count      int
	sortBy     string
	descending bool
	load       []string
	loadAll    bool
	namesSlots bool
}

func (p *shardPart) take(args *schema.Args) (taken bool, err error) {
	switch {
	case args.Take("DESC"):
		p.descending = true
	case args.Take("ALL"):
		p.loadAll = true
	case args.Take("SORTBY"):
		p.sortBy, err = args.Next()
	case args.Take("LOAD"):
		err = p.takeLoad(args)
	case args.Take("SLOTS"):
		p.namesSlots = true
		if c := p.call; !c.Server.Clustered() || !args.Take(slotsChecksum(routing.View(c.Server).Myself)) {
			err = errInconsistent
		}
	default:
		return false, nil
	}
	return true, err
}

func (p *shardPart) takeLoad(args *schema.Args) error {
	name, err := args.Next()
	switch name {
	case wishScores:
		p.options.Scores = true
	case wishUnscoredTags:
		p.options.UnscoredTags = true
	case wishUnranked:
		p.options.Unranked = true
	default:
		p.load = append(p.load, name)
	}
	return err
}

// rowParts is the number of elements that each row takes in the reply of FT._SHARD ROWS.
const rowParts = 4

func writeRows(w *resp.Writer, res *search.Result, q *query.Query) {
	w.Array(1 + rowParts*len(res.Rows))
	w.Int(int64(res.Total))
	measured := q.Scored || q.Ranked || len(q.Distances) > 1
	for i := range res.Rows {
		row := &res.Rows[i]
		w.BulkString(row.Key)
		var first float32
		if len(row.Distances) > 0 {
			first = row.Distances[0]
		}
		w.Int(int64(math.Float32bits(first)))
		if row.HasSortKey {
			w.BulkString(row.SortKey)
		} else {
			w.Null()
		}
		w.Array(2*len(row.Values) + oneIf(measured))
		writeValues(w, row.Values)
		if measured {
			w.Array(1 + len(row.Distances))
			w.Int(int64(math.Float64bits(row.Relevance)))
			for _, distance := range row.Distances {
				w.Int(int64(math.Float32bits(distance)))
			}
		}
	}
}

func readRows(v resp.Value, q *query.Query) (*search.Result, error) {
	if len(v.Elems)%rowParts != 1 {
		return nil, errNodeGarbled
	}
	res := &search.Result{Total: int(v.Elems[0].Int)}
	for parts := range slices.Chunk(v.Elems[1:], rowParts) {
		row := search.Row{Key: parts[0].Str, SortKey: parts[2].Str, HasSortKey: parts[2].Kind == resp.KindBulk}
		values, distances := parts[3].Elems, parts[1:1+min(len(q.Distances), 1)]
		for ; len(values) >= 2; values = values[2:] {
			row.Values = append(row.Values, search.Value{Name: values[0].Str, Text: values[1].Str})
		}
		if len(values) == 1 && len(values[0].Elems) > 0 {
			row.Relevance, distances = math.Float64frombits(uint64(values[0].Elems[0].Int)), values[0].Elems[1:]
		}
		if len(distances) != len(q.Distances) {
			return nil, errNodeGarbled
		}
		for _, bits := range distances {
			row.Distances = append(row.Distances, math.Float32frombits(uint32(bits.Int)))
		}
		res.Rows = append(res.Rows, row)
	}
	return res, nil
}
