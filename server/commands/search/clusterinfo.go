package search

import (
	"context"
	"math"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/plan"
	"valkey/server/search/schema"
)

// shardInfo answers this node's part of FT.INFO with the numbers of writeReport:
//
//	FT._SHARD INFO index definition
var shardInfo = engine.Command{
	Spec: command.Spec{
		Name: "info", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(N) for N fields",
		Summary:    "Returns the counts of an index on this node.",
		Arity:      4,
		Flags:      command.Readonly | command.Fast,
		Args:       []command.Arg{indexArg, command.Str("definition")},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		ix, err := m.sharedIndex(c, string(c.Argv[2]), string(c.Argv[3]))
		if err != nil {
			return err
		}
		return m.report(c, ix, writeReport)
	}),
}

// reportHead is the number of index-wide integers in an FT._SHARD INFO reply. The per-field integers follow them.
const reportHead = 5

func writeReport(w *resp.Writer, _ *schema.Schema, r *search.Report) {
	numbers := []int{r.Documents, r.Failures, oneIf(r.Backfilling), oneIf(r.Paused), int(math.Float64bits(r.Done))}
	for _, f := range r.Fields {
		numbers = append(numbers, f.Documents, f.Bytes)
	}
	w.Array(len(numbers))
	for _, n := range numbers {
		w.Int(int64(n))
	}
}

func readReport(v resp.Value, s *schema.Schema) (r search.Report, err error) {
	e := v.Elems
	if len(e) != reportHead+2*len(s.Fields) {
		return r, errNodeGarbled
	}
	r.Documents, r.Failures = int(e[0].Int), int(e[1].Int)
	r.Backfilling = e[2].Int == 1
	r.Paused = e[3].Int == 1
	r.Done = math.Float64frombits(uint64(e[4].Int))
	for f := range slices.Chunk(e[reportHead:], 2) {
		r.Fields = append(r.Fields, plan.FieldStats{Documents: int(f[0].Int), Bytes: int(f[1].Int)})
	}
	return r, nil
}

// clusterInfo answers FT.INFO from the primaries, or with the scope CLUSTER from all nodes.
func (m *module) clusterInfo(
	c *engine.Call, ix *search.Index, scope string, someShards bool, write func(*resp.Writer, []search.Report),
) error {
	if !c.Server.Clustered() {
		return errScope(scope)
	}
	targets := m.targets(c.Client.HasShardPorts(), func(n *topology.Node) bool {
		return !n.Replica || scope == "CLUSTER" && !n.Failed
	})
	if scope == "CLUSTER" {
		for _, t := range targets {
			t.persistence = staysWithNode // A successor would be counted twice.
		}
	}
	turn := ix.Enter(search.Access{Partial: true})
	db := ix.DB()
	s := ix.Schema
	return m.start(c, spreadTimeout, &job{work: func(ctx context.Context, w *resp.Writer) error {
		parts, errs := askAll(targets, func(t *target) (search.Report, error) {
			if t.peer == nil {
				return turn.Report(ctx)
			}
			v, err := t.do(ctx, db, []string{shardCommand, "INFO", s.Name, definitionChecksum(s)})
			if err != nil {
				return search.Report{}, err
			}
			return readReport(v, s)
		})
		var answered []search.Report
		for i, t := range targets {
			if errs[i] == nil {
				answered = append(answered, parts[i])
			} else if !someShards && !t.optional() {
				return errShard(t, errs[i])
			}
		}
		write(w, answered)
		return nil
	}})
}

// sum adds up the reports of several nodes. all.Done is the progress of the most advanced backfill, and least is that
// of the least advanced.
func sum(s *schema.Schema, parts []search.Report) (all search.Report, least float64) {
	all, least = search.Report{Stats: plan.Stats{Fields: make([]plan.FieldStats, len(s.Fields))}}, 1.0
	for _, r := range parts {
		all.Documents, all.Failures = all.Documents+r.Documents, all.Failures+r.Failures
		all.Backfilling, all.Paused = all.Backfilling || r.Backfilling, all.Paused || r.Paused
		all.Done, least = max(all.Done, r.Done), min(least, r.Done)
		all.Terms, all.Occurrences = all.Terms+r.Terms, all.Occurrences+r.Occurrences
		for i, f := range r.Fields {
			all.Fields[i].Documents += f.Documents
			all.Fields[i].Bytes += f.Bytes
		}
	}
	return all, least
}

func writeSums(w *resp.Writer, s *schema.Schema, scope string, parts []search.Report) {
	all, least := sum(s, parts)
	p := beginPairs(w)
	defer p.end()
	p.word("mode", strings.ToLower(scope))
	p.word("index_name", s.Name)
	if scope == "PRIMARY" {
		p.digits("num_docs", all.Documents)
		p.digits("num_records", records(&all))
		p.digits("hash_indexing_failures", all.Failures)
	} else {
		p.digits("backfill_in_progress", oneIf(all.Backfilling))
		p.share("backfill_complete_percent_max", all.Done)
		p.share("backfill_complete_percent_min", least)
		p.word("state", stateOf(all.Progress))
	}
	p.name("attributes").Array(len(s.Fields))
	for _, f := range fieldsByAlias(s) {
		attribute := beginField(w, f, all.Fields[f.Number])
		if scope == "PRIMARY" {
			attribute.number("num_records", all.Fields[f.Number].Documents)
		}
		attribute.end()
	}
}
