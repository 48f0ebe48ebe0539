package tasks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
	"valkey/protocol/shardlist"
)

// adviceOnAbsentShard ends the errors about a shard that a task needs and does not find.
const adviceOnAbsentShard = "shard add has the sentinels watch a shard again, and shard remove --dead drops one " +
	"that is gone for good"

// deadRemoval is the state of shard remove, for a shard of which no server answers with a slot map.
type deadRemoval struct {
	*removal
	// watched is the dead shard's fleet, or nil if the sentinels have forgotten it.
	watched *fleet
	// absent has the node IDs of each shard that the bus knows and the task has not found, by shard ID.
	absent map[string][]string
}

func planDeadRemoval(ctx context.Context, r *runner, name string) (*plan, error) {
	t := &deadRemoval{removal: &removal{reshaping: &reshaping{runner: r, leaving: name}}}
	if err := t.findCluster(ctx); err != nil {
		return nil, err
	}
	id, err := t.identify()
	if err != nil {
		return nil, err
	}
	t.nodeIDs = t.absent[id]
	delete(t.absent, id)
	addresses, err := t.checkDead()
	if err != nil {
		return nil, err
	}
	p := &plan{
		title:   "Remove the dead shard " + name,
		healthy: func() error { return nil }, // Each step waits for its own preconditions.
		abort:   func() string { return "Run the task again to finish" },
		result:  func() string { return name + " is removed. Do not start its servers again." },
	}
	if t.watched == nil {
		p.doubt("the sentinels watch no primary called %s. The task takes it for the shard %s, on %s", name, id,
			strings.Join(addresses, ", "))
	}
	if err := t.addTakeover(p, id); err != nil {
		return nil, err
	}
	t.noteFirstPort(p)
	return p, t.addForgetting(p)
}

// findCluster locks the remaining shards, and reads them once they all serve.
func (t *deadRemoval) findCluster(ctx context.Context) (err error) {
	if t.watched, err = t.dir.locate(t.leaving); err != nil && !notWatched(err) {
		return err
	}
	var c *strictCluster
	switch chosen := t.dir.group.Name(); {
	case t.recordedID() != "":
		c, err = clusterByID(t.dir, t.watched.record["shard-cluster"])
	case chosen == t.leaving:
		c, err = findStrictCluster(t.dir, "")
	default:
		c, err = findStrictCluster(t.dir, chosen)
	}
	if c == nil {
		return fmt.Errorf("no other shard could take the place of %s: %w", t.leaving, cmp.Or(err, errNoCluster))
	}
	if t.cluster, err = lockCluster(ctx, t.runner, c); err != nil {
		return err
	}
	t.absent = map[string][]string{}
	for _, s := range t.cluster.shards {
		if err := s.checkServes(); err != nil {
			return err
		}
		if err := t.noteAbsentShards(s.primary); err != nil {
			return err
		}
	}
	return nil
}

// recordedID returns the ID that the sentinels have for the dead shard, or "".
func (t *deadRemoval) recordedID() string {
	if t.watched == nil {
		return ""
	}
	return t.watched.record["shard-id"]
}

func (t *deadRemoval) noteAbsentShards(n *remote.Node) error {
	shards, err := shardsOnBus(n)
	for id, nodes := range shards {
		found := slices.ContainsFunc(t.cluster.shards, func(s *strictShard) bool { return s.id == id })
		// A node that is known only from gossip has a made-up shard ID.
		if found || (shardlist.Identity{ID: id}).Cluster() != t.cluster.id {
			continue
		}
		for _, node := range nodes {
			if !slices.Contains(t.absent[id], node["id"]) {
				t.absent[id] = append(t.absent[id], node["id"])
			}
		}
	}
	return err
}

// identify returns the dead shard's ID. If the sentinels do not know it, it is that of the only shard on the bus for
// which they have no name, unless the operator has given the ID itself.
func (t *deadRemoval) identify() (string, error) {
	if id := t.recordedID(); id != "" {
		return id, nil
	}
	records, err := t.dir.shardRecords()
	nameless := slices.DeleteFunc(slices.Sorted(maps.Keys(t.absent)), func(id string) bool {
		return slices.ContainsFunc(records, func(p sentinels.Row) bool { return p["shard-id"] == id })
	})
	switch {
	case err != nil:
		return "", err
	case t.watched != nil:
		return "", fmt.Errorf("the sentinels do not know %s as a shard. If it was one, run SENTINEL REMOVE %[1]s on "+
			"each sentinel, and then this task again", t.leaving)
	case slices.Contains(nameless, t.leaving):
		return t.leaving, nil
	case len(nameless) == 0:
		return "", fmt.Errorf("no primary is called %q", t.leaving)
	case len(nameless) > 1:
		return "", fmt.Errorf("no primary is called %q: give the ID of one of the shards that the sentinels do not "+
			"watch (%s)", t.leaving, strings.Join(nameless, ", "))
	}
	return nameless[0], nil
}

// checkDead fails if a server of the shard may still have keys and be running: this machine may merely be cut off from
// it. It returns the addresses of the shard's nodes.
func (t *deadRemoval) checkDead() (addresses []string, err error) {
	if t.cluster.named(t.leaving) != nil {
		return nil, fmt.Errorf("%s has returned meanwhile", t.leaving)
	}
	if err := t.checkDeadToSentinels(); err != nil {
		return nil, err
	}
	for _, s := range t.cluster.shards {
		leavers, err := t.leaversAt(s.primary)
		if err != nil {
			return nil, err
		}
		for _, m := range leavers {
			if m.Connected && !m.Suspected() {
				return nil, fmt.Errorf("%s still has a link with %s. A shard that runs is removed without --dead, once "+
					"shard add has the sentinels watch it. If it has only just died, try again after cluster-node-timeout",
					s.primary, m.Address)
			}
			addresses = append(addresses, m.Address)
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses), nil
}

func (t *deadRemoval) checkDeadToSentinels() error {
	if t.watched == nil {
		return nil
	}
	for _, row := range append([]sentinels.Row{t.watched.record}, t.watched.replicaRows...) {
		n := t.dir.server(row)
		switch err := n.Refresh(); {
		case err != nil && (!sentinels.Unreachable(row) || retry.IsFinal(err)):
			return fmt.Errorf("%s may still be running: %w", t.leaving, err)
		case err == nil && (n.Info["loading"] == "1" || keysOf(n) > 0):
			return fmt.Errorf("%s of %s is running and has data: save that with valkey-cli --rdb, and stop the server",
				n, t.leaving)
		}
	}
	return nil
}

// addTakeover plans that the remaining shards claim the slots of the dead shard id.
func (t *deadRemoval) addTakeover(p *plan, id string) error {
	unowned := slot.Every().Without(t.cluster.ownedSlots())
	switch {
	case unowned.Empty():
		return nil
	case !t.opts.dead:
		return fmt.Errorf("no server of %s answers with its slots, so their keys cannot move. Bring it back. If it is "+
			"gone for good, --dead gives up the keys of %s", t.leaving, describeSlots(unowned))
	case len(t.absent) > 0:
		p.doubt("the keys of %s are given up. Its slots stay without an owner, since another shard is missing too, and "+
			"may have some of them. Remove that one next, or bring it back and run rebalance", t.leaving)
		return nil
	}
	for _, s := range t.cluster.shards {
		if slices.ContainsFunc(s.slotMap, func(run slotRun) bool { return run.state == slotPrepared && run.peer != id }) {
			return fmt.Errorf("slots are moving to %s: run the task again when they have arrived", s.name)
		}
	}
	p.doubt("the keys of %s are given up, and the other shards serve those slots empty", describeSlots(unowned))
	shares := t.shares()
	t.distribute(p, shares, unowned)
	t.compareClaimants(p, shares)
	p.add(t.awaitInformed, "wait until all servers know the new owners")
	return nil
}
