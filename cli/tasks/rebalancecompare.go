package tasks

import (
	"context"
	"errors"
	"slices"

	"valkey/cli/preflight"
	"valkey/cli/remote"
)

// serversOf returns the primary of a shard, followed by the replicas that answer.
func (t *reshaping) serversOf(s *strictShard) []*remote.Node {
	others := slices.DeleteFunc(t.dir.answering([]*strictShard{s}), func(n *remote.Node) bool { return n == s.primary })
	return append([]*remote.Node{s.primary}, others...)
}

// examineMove fails if slots cannot move between two shards, and names what would change for their clients.
func (t *reshaping) examineMove(p *plan, source, target *strictShard) error {
	targets := t.serversOf(target)
	if err := checkModules(source.primary, targets); err != nil {
		return err
	}
	if err := checkStaySpared(source.primary, targets, "run configure evictable-databases VALUE first"); err != nil {
		return err
	}
	rights, err := preflight.MoveRights(t.serversOf(source), targets)
	if err != nil {
		return err
	}
	p.caution(rights)
	t.compare(p, source, target)
	return nil
}

// compareClaimants compares the shards that claim slots with the one that serves most, as the former owner is gone.
func (t *reshaping) compareClaimants(p *plan, shares []share) {
	model := slices.MaxFunc(t.cluster.shards, func(a, b *strictShard) int { return a.owned().Len() - b.owned().Len() })
	for i, s := range t.cluster.shards {
		if s != model && shares[i].slots != *s.owned() {
			t.compare(p, model, s)
		}
	}
}

func (t *reshaping) compare(p *plan, model, target *strictShard) {
	servers := t.serversOf(target)
	primary := servers[:1] // Its replicas have its functions and indexes.
	p.caution(preflight.Compare(model.name, model.primary, servers, preflight.Settings, preflight.Modules,
		preflight.Users))
	p.caution(preflight.Compare(model.name, model.primary, primary, preflight.Functions))

	// A shard that has just joined is about to get the indexes. If the wait fails, the findings say what is missing.
	var indexes preflight.Findings
	_ = t.wait.within(context.Background(), briefTrouble, func() error {
		indexes = preflight.Compare(model.name, model.primary, primary, preflight.Indexes(model.primary))
		if indexes.HasDoubt() {
			return errors.New("the search indexes differ")
		}
		return nil
	})
	p.caution(indexes)
}
