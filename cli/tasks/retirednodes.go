package tasks

import (
	"context"
	"slices"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// forgetOnBus sends every node of a strict cluster a CLUSTER FORGET for each retired server of the shard a.name, and
// returns those servers' addresses. It does nothing for a fleet that is not a shard.
func (a *automation) forgetOnBus(ctx context.Context) (forgotten []string, err error) {
	c, err := clusterOf(a.dir, a.name)
	if c == nil {
		return nil, err
	}
	var retired []sentinels.Row
	if err := a.wait.until(ctx, func() (err error) {
		retired, err = a.retiredNodes()
		return err
	}); err != nil {
		return nil, err
	}
	for _, row := range retired {
		forgotten = append(forgotten, row.Addr())
		if a.opts.dryRun {
			continue
		}
		for _, s := range c.shards {
			if err := remote.Each(s.servers(), func(n *remote.Node) error { return forgetNode(n, row["id"]) }); err != nil {
				return nil, err
			}
		}
	}
	return forgotten, nil
}

// forgetNode sends n a CLUSTER FORGET for id. If n does not answer, gossip will tell it later.
func forgetNode(n *remote.Node, id string) error {
	if n.Suspect {
		return nil
	}
	if err := n.Order("CLUSTER", "FORGET", id); remote.Refusal(err) != "" && !client.UnknownNode.In(remote.Refusal(err)) {
		return err
	}
	return nil
}

// retiredNodes returns the nodes that CLUSTER SHARDS lists in the shard, but that are not in --servers, linked to the
// primary or reachable by the sentinel.
func (a *automation) retiredNodes() (retired []sentinels.Row, err error) {
	f, err := a.dir.locate(a.name)
	if err != nil {
		return nil, err
	}
	if err := f.checkPrimary(); err != nil {
		return nil, err
	}
	staying := append(slices.Clone(a.declared), f.primary)
	for _, row := range f.primary.Info.Replicas() {
		if row.Int("port") != 0 {
			staying = append(staying, a.dir.server(row))
		}
	}
	for i, row := range f.replicaRows {
		if !sentinels.Unreachable(row) {
			staying = append(staying, f.replicas[i])
		}
	}
	var ids []string
	if err := remote.Each(staying, func(n *remote.Node) error {
		id, err := n.Repeatable("CLUSTER", "MYID")
		ids = append(ids, id.Str)
		return err
	}); err != nil {
		return nil, err
	}
	shards, err := shardsOnBus(f.primary)
	nodes := shards[f.primary.Info["shard_id"]]
	return slices.DeleteFunc(nodes, func(row sentinels.Row) bool { return slices.Contains(ids, row["id"]) }), err
}

// shardsOnBus returns what a server's CLUSTER SHARDS says of each node, by shard ID.
func shardsOnBus(n *remote.Node) (map[string][]sentinels.Row, error) {
	v, err := n.Repeatable("CLUSTER", "SHARDS")
	shards := map[string][]sentinels.Row{}
	for _, entry := range v.Elems {
		for i := 0; i+1 < len(entry.Elems); i += 2 {
			if entry.Elems[i].Str == "nodes" {
				shards[sentinels.Fields(entry)["id"]] = sentinels.Rows(entry.Elems[i+1])
			}
		}
	}
	return shards, err
}
