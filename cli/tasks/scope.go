package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

// scope is what a task on data or settings works on: one fleet, all shards of a strict cluster, or the shard that
// --shard names. A shard's --primary-name selects its whole cluster, so that a single shard is never mistaken for all
// the data.
type scope struct {
	// names holds the primaries' names, sorted.
	names []string
	// cluster is nil for a fleet that is not a shard.
	cluster *strictCluster
	// alone is set if the task covers one shard, and leaves the rest of its cluster as it is.
	alone bool
}

// isSharded reports whether the data is spread over the shards of a strict cluster.
func (s scope) isSharded() bool { return s.cluster != nil && !s.alone }

func (s scope) String() string {
	const namesShown = 6
	switch {
	case s.alone:
		return "the shard " + s.names[0]
	case len(s.names) == 1:
		return s.names[0]
	case len(s.names) > namesShown:
		return "the cluster of " + report.Count(len(s.names), "shard")
	}
	return "the cluster of " + strings.Join(s.names, ", ")
}

func errChoose(names []string) error {
	return retry.Finalf("there are %d primaries: choose with --primary-name %s", len(names), strings.Join(names, "|"))
}

// errLateShard stops a task that treated a shard as a standalone fleet, because none of its servers answered at first.
func errLateShard(name string) error {
	return retry.Finalf("%s has turned out to be a shard of a strict cluster: run the task again", name)
}

// findScope returns the fleet or cluster that the task covers. It needs no --primary-name if the sentinels watch only
// one fleet or one cluster. The cluster may lack shards that do not answer.
func findScope(d *directory) (scope, error) {
	names, err := d.chosen()
	if err != nil {
		return scope{}, err
	}
	if d.shard != "" {
		return findLoneShard(d)
	}
	if len(names) == 1 {
		c, err := clusterOf(d, names[0])
		if c == nil {
			return scope{names: names}, err
		}
		return scope{names: c.names(), cluster: c}, nil
	}
	clusters, unread, err := strictClusters(d)
	if err != nil {
		return scope{}, err
	}
	if len(clusters) == 0 && len(unread) > 0 && isKnownShard(d, names[0]) {
		return scope{}, unread[0]
	}
	if len(clusters) != 1 {
		return scope{}, errChoose(names)
	}
	c := clusters[0]
	for _, name := range names {
		if c.named(name) == nil && !isKnownShard(d, name) && (len(unread) == 0 || c.checkWhole() == nil) {
			return scope{}, errChoose(names)
		}
	}
	return scope{names: c.names(), cluster: c}, nil
}

// findLoneShard returns the scope of --shard. It contacts no server of another shard.
func findLoneShard(d *directory) (scope, error) {
	s, err := readShard(d, d.shard)
	switch {
	case err != nil:
		return scope{}, err
	case s == nil:
		return scope{}, fmt.Errorf("%s has no slot map, and --shard needs a shard of a strict cluster", d.shard)
	}
	if name := d.group.Name(); name != "" && name != s.name {
		other, err := d.locate(name)
		if err != nil {
			return scope{}, err
		}
		if other.record["shard-cluster"] != s.cluster {
			return scope{}, fmt.Errorf("%s is not known as a shard of the same cluster as %s: drop --primary-name", name, s.name)
		}
	}
	return scope{names: []string{s.name}, cluster: &strictCluster{id: s.cluster, shards: []*strictShard{s}}, alone: true},
		nil
}

// clusterOf returns the strict cluster of which the primary name is a shard, or nil. A primary whose servers cannot be
// read counts as standalone, unless it is known to be a shard; the task will later report what is wrong with it.
func clusterOf(d *directory, name string) (*strictCluster, error) {
	c, err := findStrictCluster(d, name)
	if err != nil && isKnownShard(d, name) {
		return nil, err
	}
	return c, nil
}

// isKnownShard reports whether the named primary is a shard of a strict cluster, according to a sentinel or to the
// primary's last INFO.
func isKnownShard(d *directory, name string) bool {
	f, err := d.locate(name)
	return err == nil && (f.record["shard-id"] != "" || f.primary.Info["shard_id"] != "")
}

// checkComplete fails if c lacks any watched shard. Unlike checkWhole, it also requires the shards that have no slots,
// since their servers need a new password or setting like all others.
func checkComplete(d *directory, c *strictCluster) error {
	if err := c.checkWhole(); err != nil {
		return err
	}
	records, err := d.shardRecords()
	for _, p := range records {
		if p["shard-cluster"] == c.id && c.named(p["name"]) == nil {
			return fmt.Errorf("no server of %s answers with its slot map", p["name"])
		}
	}
	return err
}

// wholeScope is like findScope, but fails if a shard of the cluster is missing.
func wholeScope(ctx context.Context, r *runner) (scope, error) {
	s, err := findScope(r.dir)
	if err != nil || !s.isSharded() || checkComplete(r.dir, s.cluster) == nil {
		return s, err
	}
	err = r.wait.within(ctx, briefTrouble, func() (err error) { // The cluster bus needs a moment after a failover.
		if s, err = findScope(r.dir); err != nil || s.cluster == nil {
			return err
		}
		return checkComplete(r.dir, s.cluster)
	})
	if err != nil {
		err = fmt.Errorf("a shard is missing %w", err)
	}
	return s, err
}

// lockScope takes the task lease, which keeps other tasks out, on every primary in the given scope. It returns the
// scope as read again afterwards, and fails if the shards have changed meanwhile.
func lockScope(ctx context.Context, r *runner, patience time.Duration, before scope) (scope, error) {
	if err := r.lock(ctx, patience, before.names...); err != nil || before.cluster == nil {
		return before, err
	}
	now, err := wholeScope(ctx, r)
	if err == nil && !slices.Equal(now.names, before.names) {
		err = errors.New("another task has added or removed a shard meanwhile: run this one again")
	}
	return now, err
}

// chosenWithShards returns the names of the primaries to work on, for a task that can cover several fleets but only
// whole clusters. A name given with --primary-name selects all shards of its cluster. If a shard is missing, it returns
// the other names with the error.
func chosenWithShards(ctx context.Context, r *runner) ([]string, error) {
	if r.dir.group.Name() != "" {
		s, err := wholeScope(ctx, r)
		return s.names, err
	}
	names, err := r.dir.watched()
	if err != nil {
		return nil, err
	}
	return names, r.wait.within(ctx, briefTrouble, func() error {
		clusters, _, err := strictClusters(r.dir)
		for _, c := range clusters {
			err = errors.Join(err, checkComplete(r.dir, c))
		}
		return err
	})
}

// checkOwners fails unless the shards' slot maps give each slot to exactly one shard.
func (c *strictCluster) checkOwners() error {
	var owned slot.Set
	for _, s := range c.shards {
		if owned.Meets(s.owned()) {
			return fmt.Errorf("%s and another shard own the same slots", s.name)
		}
		owned.Join(s.owned())
	}
	if owned.Len() == slot.Count {
		return nil
	}
	missing := describeSlots(slot.Every().Without(&owned))
	if err := c.checkWhole(); err != nil {
		return fmt.Errorf("no shard that answers owns %s: %w", missing, err)
	}
	return fmt.Errorf("no shard owns %s, as during a move; status says more if that lasts", missing)
}
