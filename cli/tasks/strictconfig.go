package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/report"
)

// checkShardValue refuses the values that no shard can have, or that must differ between the nodes of a cluster.
func checkShardValue(name, value string) error {
	switch {
	case name == "min-sync-replicas" && value == "0", name == "appendonly" && strings.EqualFold(value, "no"):
		return fmt.Errorf("the shards of a strict cluster cannot do without %s", name)
	case strings.HasPrefix(name, "cluster-announce-"):
		return fmt.Errorf("%s %s", name, isAddress)
	}
	return nil
}

// changes holds one change for each shard of a strict cluster. They succeed or are undone together.
type changes []*change

// addSteps adds the steps of the configuration change to p. The first sets the new value on the replicas of all shards,
// so that a refused or harmful value reaches no primary.
func (all changes) addSteps(p *plan) {
	var before []string
	for _, c := range all {
		for _, n := range c.order {
			before = append(before, c.show(c.before[n]))
		}
	}
	servers := len(before)
	slices.Sort(before)
	p.note("the %s have %s now", report.Count(servers, "server"), strings.Join(slices.Compact(before), " or "))
	p.add(all.onEach((*change).setOnReplicas), "set it on the replicas of every shard")
	p.add(all.onEach((*change).setOnPrimary), "set it on one primary after the other")
	p.add(all.onEach((*change).rewriteAll), "rewrite the files of all servers")
}

// guardWrites monitors writes on the shards that accept them now. It skips the other shards, since the new
// configuration value may be what repairs them.
func (all changes) guardWrites(r *runner) {
	var watched changes
	for _, c := range all {
		err := c.checkWrites()
		if c.isWatched = err == nil; c.isWatched {
			watched = append(watched, c)
		} else {
			r.ui.Caveat("%s takes no writes now, so the task does not watch them: %v", c.fleet.name, err)
		}
	}
	if len(watched) > 0 {
		r.wait.guardWrites("the cluster", func() error { return watched.each((*change).checkWrites) })
	}
}

// onEach returns a step that calls do for each shard in turn, once that shard is healthy.
func (all changes) onEach(do func(*change, context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, c := range all {
			if err := c.wait.settle(ctx, c.healthy); err != nil {
				return err
			}
			if err := do(c, ctx); err != nil {
				return fmt.Errorf("%s: %w", c.fleet.name, err)
			}
		}
		return nil
	}
}

// each calls check for each shard, and stops at the first error.
func (all changes) each(check func(*change) error) error {
	for _, c := range all {
		if err := check(c); err != nil {
			return err
		}
	}
	return nil
}

func (c *change) setOnReplicas(ctx context.Context) error {
	return remote.Each(c.fleet.replicas, func(n *remote.Node) error {
		if err := c.set(ctx, n); err != nil {
			return err
		}
		return c.wait.settle(ctx, c.healthy)
	})
}

// setOnPrimary sets the value on the shard's primary, and waits until writes work, so that a harmful value does not
// reach the next shard.
func (c *change) setOnPrimary(ctx context.Context) error {
	if c.lacksPrimary() {
		return nil
	}
	if err := c.set(ctx, c.fleet.primary); err != nil || !c.isWatched {
		return err
	}
	return c.wait.within(ctx, c.wait.maxStall, c.checkWrites)
}

func (c *change) rewriteAll(ctx context.Context) error {
	return remote.Each(c.order, func(n *remote.Node) error {
		if n.Info["config_file"] == "" {
			return nil
		}
		return c.rewrite(ctx, n)
	})
}
