package search

import (
	"context"
	"strconv"
	"strings"

	"valkey/frontend/resp"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
)

// summary is what FT.INFO adds up over the nodes of a cluster.
type summary struct {
	search.Progress
	documents, records, failures int
}

// clusterInfo answers FT.INFO from the primaries, or with the scope CLUSTER from all nodes.
func (m *module) clusterInfo(c *engine.Call, ix *search.Index, scope string, someShards bool) error {
	switch {
	case !c.Clustered():
		return errScope(scope)
	case inline(c):
		return errCannotWait
	}
	targets := m.targets(func(n *topology.Node) bool { return !n.Replica || scope == "CLUSTER" && !n.Failed })
	turn, db := ix.Enter(search.Access{Partial: true}), ix.DB()
	return m.start(c, spreadTimeout, &job{work: func(ctx context.Context, w *resp.Writer) error {
		parts, errs := askAll(targets, func(t *target) (summary, error) {
			if t.peer == nil {
				r, err := turn.Report(ctx)
				return summary{r.Progress, r.Documents, records(&r), r.Failures}, err
			}
			v, err := t.do(ctx, db, []string{"FT.INFO", ix.Schema.Name})
			return readSummary(v), err
		})
		var answered []summary
		for i, t := range targets {
			if errs[i] == nil {
				answered = append(answered, parts[i])
			} else if !someShards && !t.optional() {
				return errShard(t, errs[i])
			}
		}
		writeSummaries(w, ix.Schema.Name, scope, answered)
		return nil
	}})
}

// readSummary reads another node's reply to FT.INFO.
func readSummary(v resp.Value) (s summary) {
	for list := v.Elems; len(list) >= 2; list = list[2:] {
		switch value := list[1]; list[0].Str {
		case "num_docs":
			s.documents = int(value.Int)
		case "num_records":
			s.records = int(value.Int)
		case "hash_indexing_failures":
			s.failures, _ = strconv.Atoi(value.Str) // writeInfo has written a number
		case "backfill_complete_percent":
			s.Done, _ = strconv.ParseFloat(value.Str, 64) // likewise
		case "state":
			s.Backfilling, s.Paused = value.Str != state(search.Progress{}), value.Str == state(search.Progress{Paused: true})
		}
	}
	return s
}

func writeSummaries(w *resp.Writer, name, scope string, parts []summary) {
	var all summary
	least := 1.0
	for _, s := range parts {
		all.documents, all.records, all.failures = all.documents+s.documents, all.records+s.records, all.failures+s.failures
		all.Backfilling, all.Paused = all.Backfilling || s.Backfilling, all.Paused || s.Paused
		all.Done, least = max(all.Done, s.Done), min(least, s.Done)
	}
	p := beginPairs(w)
	defer p.end()
	p.word("mode", strings.ToLower(scope))
	p.word("index_name", name)
	if scope == "PRIMARY" {
		p.digits("num_docs", all.documents)
		p.digits("num_records", all.records)
		p.digits("hash_indexing_failures", all.failures)
		return
	}
	p.digits("backfill_in_progress", oneIf(all.Backfilling))
	p.share("backfill_complete_percent_max", all.Done)
	p.share("backfill_complete_percent_min", least)
	p.word("state", state(all.Progress))
}
