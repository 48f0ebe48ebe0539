package tasks

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/cli/remote"
)

// findMapped sets t.mapped from the listed servers, and fails if they belong to different shards.
func (t *addition) findMapped() (failure error) {
	for _, n := range t.listed {
		switch err := n.Refresh(); {
		case err != nil || n.Info["shard_id"] == "":
			failure = cmp.Or(failure, err)
		case t.mapped != nil && n.Info["shard_id"] != t.mapped.Info["shard_id"]:
			return fmt.Errorf("%s and %s belong to different shards", t.mapped, n)
		case t.mapped == nil || isBetterPrimary(n, t.mapped):
			t.mapped = n
		}
	}
	if failure != nil && t.mapped != nil {
		return fmt.Errorf("%w; list only the servers that are running", failure)
	}
	return failure
}

// isBetterPrimary compares two servers of a shard. A former primary may not have noticed its successor.
func isBetterPrimary(n, than *remote.Node) bool {
	return n.Info["role"] == "master" && (than.Info["role"] != "master" || len(n.Followers()) > len(than.Followers()))
}

// clusterOfMapped returns the cluster of the listed servers, or nil if the sentinels watch no other shard of it.
func (t *addition) clusterOfMapped(clusters []*strictCluster) (own *strictCluster, err error) {
	for _, c := range clusters {
		if c.id == t.mapped.Info["shard_cluster"] {
			own = c
		} else if chosen := t.dir.group.Name(); c.named(chosen) != nil {
			return nil, fmt.Errorf("%s belongs to another cluster than %s", t.mapped, chosen)
		}
	}
	return own, nil
}

// isForgotten reports whether the listed servers are a shard that no sentinel watches.
func (t *addition) isForgotten() bool { return t.mapped != nil && t.watched == nil }

// holdsData reports whether n has keys, hidden ones included, or slots that clients may write to at any moment.
func holdsData(n *remote.Node) bool {
	return keysOf(n)+n.Info.Int("shard_slots")+n.Info.Int("shard_prepared_slots")+n.Info.Int("shard_superseded_slots") > 0
}

// checkForgotten fails unless the sentinels can watch the listed servers as they are. Their roles stay: only the rules
// of strict mode can tell which server has all writes.
func (t *addition) checkForgotten(p *plan) error {
	isMember := t.cluster == nil // Without another shard, nothing says otherwise.
	if t.model != nil {
		shards, err := shardsOnBus(t.model.speaker)
		if err != nil {
			return err
		}
		isMember = shards[t.mapped.Info["shard_id"]] != nil
	}
	switch hasData := slices.ContainsFunc(t.listed, holdsData); {
	case !hasData && (!isMember || t.cluster == nil):
		return fmt.Errorf("%s is or was part of a cluster, and has neither slots nor keys. If it has been removed, stop "+
			"it and empty its data folder. If the sentinels have lost the whole cluster, add a shard with slots first",
			t.mapped)
	case t.mapped.Info["master_link_status"] == "up":
		return fmt.Errorf("%s is a replica of %s:%s: list that server too", t.mapped, t.mapped.Info["master_host"],
			t.mapped.Info["master_port"])
	case !isMember:
		p.doubt("the cluster has dropped this shard. It will hide its keys in the slots that others have taken since")
	}
	return nil
}

// addWatchingAgain adds the steps for a shard that the sentinels have forgotten.
func (t *addition) addWatchingAgain(p *plan, watch *watch) {
	p.title = fmt.Sprintf("Watch the shard %s on %s again", t.name, remote.Addresses(t.listed))
	if len(t.strays()) > 0 {
		p.add(t.link, "make the empty servers replicas of %s", t.primary.Target.Address())
	}
	p.add(watch.begin, "have the sentinels watch %s, and wait until it could fail over", t.name)
	finish := t.finish
	if t.cluster != nil {
		finish = t.join
	}
	p.add(finish, "wait until it is part of its cluster")
	p.abort = func() string {
		if f, err := t.dir.locate(t.name); err == nil && f.record["failover-obstacle"] != "" {
			return fmt.Sprintf("The sentinels watch %s now, and say: %s", t.name, f.record["failover-obstacle"])
		}
		return "Run the task again to finish"
	}
	p.result = func() string { return t.name + " is a shard, and the sentinels watch it again." }
}
