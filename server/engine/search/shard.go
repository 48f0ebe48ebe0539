package search

import (
	"cmp"
	"context"
	"hash/crc32"
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
	"valkey/server/search/schema"
)

const shardCommand = "FT._SHARD"

// Shard is FT._SHARD, which one node of a cluster sends to the others. Each subcommand concerns the receiver alone, and
// is safe to repeat.
var Shard = engine.Command{
	Spec: command.Spec{
		Name: "ft._shard", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "Depends on subcommand.",
		Summary:    "Groups the commands that the shards of an index send each other.",
		Arity:      -2,
	},
	Sub: []engine.Command{shardCreate, shardDrop, shardInfo, shardRows},
}

var shardCreate = engine.Command{
	Spec: command.Spec{
		Name: "create", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1)",
		Summary:    "Creates an index on this shard, and replies 0 if it has the same one already.",
		Arity:      -6,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args:       definitionArgs,
	},
	Run: handler(func(m *module, c *engine.Call) error {
		created, err := m.createHere(c, arguments(c).Words)
		return replyChanged(c, created, err)
	}),
}

var shardDrop = engine.Command{
	Spec: command.Spec{
		Name: "drop", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1)",
		Summary:    "Removes an index from this shard, and replies 0 if it has none of that name.",
		Arity:      3,
		Flags:      command.Write | command.Fast,
		Args:       []command.Arg{indexArg},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		dropped, err := m.dropHere(c, string(c.Argv[2]))
		return replyChanged(c, dropped, err)
	}),
}

func replyChanged(c *engine.Call, changed bool, err error) error {
	if err == nil {
		c.Reply.Int(int64(oneIf(changed)))
	}
	return err
}

// shardRows answers this shard's part of a query:
//
//	FT._SHARD ROWS index query definition count [SLOTS checksum] [SORTBY alias] [DESC] [ALL] [LOAD name]... options...
//
// definition and checksum say what the sender takes the index and this shard's slots to be. The reply is the number of
// matches and then, for each row, its key, the bits of its distance, its sort key or nil, and its names and values.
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

func checksum(b []byte) string { return strconv.FormatUint(uint64(crc32.ChecksumIEEE(b)), 16) }

func definitionChecksum(s *schema.Schema) string {
	return checksum(resp.AppendCommand(nil, s.Words...))
}

// slotsChecksum tells a replica from a primary too, since the copy of a former primary may be stale.
func slotsChecksum(n *topology.Node) string {
	if n.Replica {
		return "replica"
	}
	return checksum(n.Slots[:])
}

func rowsCommand(req *request, part *search.Request, n *topology.Node) []string {
	s := req.ix.Schema
	words := []string{shardCommand, "ROWS", s.Name, req.source, definitionChecksum(s), strconv.Itoa(part.Count)}
	if req.options.consistent {
		words = append(words, "SLOTS", slotsChecksum(n))
	}
	if part.SortBy != nil {
		words = append(words, "SORTBY", part.SortBy.Alias)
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

// sharedIndex returns the index that another node asks about, if both have the same definition of it.
func (m *module) sharedIndex(c *engine.Call, name, definition string) (*search.Index, error) {
	if m.Find(c.Client.DB, name) == nil {
		return nil, errNotHere
	}
	ix, err := m.index(c, name)
	if err == nil && definitionChecksum(ix.Schema) != definition {
		return nil, errOtherSchema
	}
	return ix, err
}

func (m *module) rows(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.sharedIndex(c, args.Words[0], args.Words[2])
	if err != nil {
		return err
	}
	args.At = 3
	var part search.Request
	if part.Count, err = args.Int(); err != nil {
		return err
	}
	o := m.newOptions()
	for args.More() {
		taken, err := o.take(args)
		if !taken {
			err = takeRowsOption(c, args, ix.Schema, &part)
		}
		if err != nil {
			return err
		}
	}
	req, err := o.request(ix, args.Words[1])
	if err != nil {
		return err
	}
	part.Query, part.Expansions = req.Query, req.Expansions
	req.Request, o.localOnly = part, true
	return m.run(c, req, writeRows)
}

func takeRowsOption(c *engine.Call, args *schema.Args, s *schema.Schema, part *search.Request) error {
	option, err := args.OneOf("DESC", "ALL", "LOAD", "SORTBY", "SLOTS")
	if err != nil || option == "DESC" || option == "ALL" {
		part.Descending, part.LoadAll = part.Descending || option == "DESC", part.LoadAll || option == "ALL"
		return err
	}
	value, err := args.Next()
	switch option {
	case "LOAD":
		part.Load = append(part.Load, value)
	case "SORTBY":
		if part.SortBy = s.Field(value); part.SortBy == nil {
			return cmp.Or(err, query.ErrNoField(value))
		}
	case "SLOTS":
		if !c.Clustered() || slotsChecksum(c.ClusterView().Myself) != value {
			return errInconsistent
		}
	}
	return err
}

// rowParts is how many elements of the reply a row has.
const rowParts = 4

func writeRows(_ context.Context, w *resp.Writer, res *search.Result) error {
	w.Array(1 + rowParts*len(res.Rows))
	w.Int(int64(res.Total))
	for i := range res.Rows {
		row := &res.Rows[i]
		w.BulkString(row.Key)
		if w.Int(int64(math.Float32bits(row.Score))); row.HasSortKey {
			w.BulkString(row.SortKey)
		} else {
			w.Null()
		}
		writeValues(w, row.Values)
	}
	return nil
}

func readRows(v resp.Value) (*search.Result, error) {
	if len(v.Elems)%rowParts != 1 {
		return nil, errNodeGarbled
	}
	res := &search.Result{Total: int(v.Elems[0].Int)}
	for parts := range slices.Chunk(v.Elems[1:], rowParts) {
		row := search.Row{
			Key: parts[0].Str, Score: math.Float32frombits(uint32(parts[1].Int)),
			SortKey: parts[2].Str, HasSortKey: parts[2].Kind == resp.KindBulk,
		}
		for values := parts[3].Elems; len(values) >= 2; values = values[2:] {
			row.Values = append(row.Values, search.Value{Name: values[0].Str, Text: values[1].Str})
		}
		res.Rows = append(res.Rows, row)
	}
	return res, nil
}
