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
	"valkey/server/search/plan"
	"valkey/server/search/schema"
)

// Info is FT.INFO.
var Info = engine.Command{
	Spec: command.Spec{
		Name: "ft.info", Since: since,
		Complexity: "O(N) for N fields",
		Summary:    "Describes an index and the progress of its backfill.",
		Arity:      -2,
		Flags:      command.Readonly | command.Fast,
		Args: []command.Arg{
			indexArg,
			command.OneOf("scope",
				command.Token("local", "LOCAL"), command.Token("primary", "PRIMARY"), command.Token("cluster", "CLUSTER")).Opt(),
			optionArgs[0], optionArgs[1],
		},
	},
	Run: handler((*module).info),
}

func (m *module) info(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	scope, someShards := "", c.Config.SearchEnablePartialResults
	for _, word := range args.Words[1:] {
		switch option := strings.ToUpper(word); option {
		case "LOCAL", "PRIMARY", "CLUSTER":
			scope = option
		case "ALLSHARDS", "SOMESHARDS":
			someShards = option == "SOMESHARDS"
		case "CONSISTENT", "INCONSISTENT":
		default:
			return errInfoOption(word)
		}
	}
	write := writeInfo
	if m.asRedis() {
		write = writeRedisInfo
	}
	switch {
	case scope == "LOCAL", c.Server.Clustered() && inline(c):
		// A transaction cannot wait for other nodes, so it gets only this node's numbers.
	case scope != "":
		return m.clusterInfo(c, ix, scope, someShards, func(w *resp.Writer, parts []search.Report) {
			writeSums(w, ix.Schema, scope, parts)
		})
	case m.asRedis() && !m.isLocal(ix): // RediSearch's clients send no scope, and expect the totals of all shards.
		return m.clusterInfo(c, ix, "PRIMARY", someShards, func(w *resp.Writer, parts []search.Report) {
			all, least := sum(ix.Schema, parts)
			all.Done = least
			write(w, ix.Schema, &all)
		})
	}
	return m.report(c, ix, write)
}

type reportWriter func(*resp.Writer, *schema.Schema, *search.Report)

// report replies with the state of an index on this node.
func (m *module) report(c *engine.Call, ix *search.Index, write reportWriter) error {
	turn := ix.Enter(search.Access{Inline: inline(c), Partial: true})
	return m.start(c, m.defaultTimeout(), &job{work: func(ctx context.Context, w *resp.Writer) error {
		r, err := turn.Report(ctx)
		if err == nil {
			write(w, ix.Schema, &r)
		}
		return err
	}})
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'g', -1, 64) }

func oneIf(on bool) int {
	if on {
		return 1
	}
	return 0
}

// records returns num_records for FT.INFO: the sum, over all fields, of the documents that have a value in the field.
func records(r *search.Report) (n int) {
	for _, f := range r.Fields {
		n += f.Documents
	}
	return n
}

func stateOf(p search.Progress) string {
	switch {
	case p.Paused:
		return "backfill_paused_by_oom"
	case p.Backfilling:
		return "backfill_in_progress"
	}
	return "ready"
}

func writeInfo(w *resp.Writer, s *schema.Schema, r *search.Report) {
	p := beginPairs(w)
	defer p.end()
	p.word("index_name", s.Name)
	writeDefinition(p.name("index_definition"), s)
	p.name("attributes").Array(len(s.Fields))
	for _, f := range fieldsByAlias(s) {
		writeField(w, f, r.Fields[f.Number])
	}
	p.number("num_docs", r.Documents)
	p.number("num_records", records(r))
	p.number("total_term_occurrences", r.Occurrences)
	p.number("num_terms", r.Terms)
	p.digits("hash_indexing_failures", r.Failures)
	writeProgress(p, r)
	if s.HasText() {
		p.word("punctuation", s.Punctuation)
		p.words("stop_words", s.StopWords)
		p.flag("with_offsets", s.Offsets)
		p.number("min_stem_size", s.MinStemSize)
	}
	p.word("language", s.Language)
}

func writeProgress(p *pairs, r *search.Report) {
	p.digits("backfill_in_progress", oneIf(r.Backfilling))
	p.share("backfill_complete_percent", r.Done)
	p.digits("mutation_queue_size", r.Backlog+r.Unlinked)
	// The delay is always 0, since the reply has waited for every earlier change.
	p.name("recent_mutations_queue_delay").BulkString("0 sec")
	p.word("state", stateOf(r.Progress))
}

func fieldsByAlias(s *schema.Schema) []*schema.Field {
	byAlias := func(a, b *schema.Field) int { return strings.Compare(a.Alias, b.Alias) }
	return slices.SortedFunc(slices.Values(s.Fields), byAlias)
}

func keyType(s *schema.Schema) string {
	if s.JSON {
		return "JSON"
	}
	return "HASH"
}

func writeDefinition(w *resp.Writer, s *schema.Schema) {
	p := beginPairs(w)
	defer p.end()
	p.word("key_type", keyType(s))
	p.words("prefixes", s.Prefixes)
	p.name("default_score").BulkString(formatNumber(s.Score))
}

func beginField(w *resp.Writer, f *schema.Field, stats plan.FieldStats) *pairs {
	p := beginPairs(w)
	p.word("identifier", f.Identifier)
	p.word("attribute", f.Alias)
	p.number("user_indexed_memory", stats.Bytes)
	return p
}

func writeField(w *resp.Writer, f *schema.Field, stats plan.FieldStats) {
	p := beginField(w, f, stats)
	defer p.end()
	p.word("type", f.Type.String())
	switch f.Type {
	case schema.Tag:
		p.word("SEPARATOR", string([]byte{f.Separator}))
		p.flag("CASESENSITIVE", f.CaseSensitive)
		p.digits("size", stats.Documents)
	case schema.Numeric, schema.Geo:
		p.digits("size", stats.Documents)
	case schema.Text:
		p.flag("WITH_SUFFIX_TRIE", f.Suffixes)
		p.flag("NO_STEM", f.NoStem)
		p.word("WEIGHT", formatNumber(f.Weight))
	case schema.Vector:
		writeVector(p.name("index"), &f.Vector, stats.Documents)
	}
}

func writeVector(w *resp.Writer, v *schema.VectorOptions, vectors int) {
	p := beginPairs(w)
	defer p.end()
	p.number("capacity", max(v.InitialCap, vectors))
	p.number("dimensions", v.Dimensions)
	p.word("distance_metric", v.Metric)
	p.digits("size", vectors)
	p.word("data_type", v.Element)
	algorithm := beginPairs(p.name("algorithm"))
	defer algorithm.end()
	if !v.HNSW {
		algorithm.word("name", "FLAT")
		algorithm.number("block_size", v.BlockSize)
		return
	}
	algorithm.word("name", "HNSW")
	algorithm.number("m", v.M)
	algorithm.number("ef_construction", v.EFConstruction)
	algorithm.number("ef_runtime", v.EFRuntime)
}
