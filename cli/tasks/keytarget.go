package tasks

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// keyTarget is a primary on which some keys are restored.
type keyTarget struct {
	*remote.Node
	slots slot.Set
	// before is the primary's INFO at the start of the task.
	before sentinels.Row
	// payloadMax is the length of the longest value that the primary accepts in a command.
	payloadMax int64
}

// shardFinder finds the primaries, waits until they are healthy, and keeps other tasks out. It also sets the restore's
// subject and health check.
type shardFinder func(*keyRestore, context.Context) ([]*shard, error)

func (k *keyRestore) findTargets(ctx context.Context, find shardFinder) error {
	shards, err := find(k, ctx)
	if err != nil {
		return err
	}
	for _, s := range shards {
		if s.slots.Empty() {
			continue
		}
		if err := s.checkModules(); err != nil {
			return err
		}
		t := &keyTarget{Node: s.primary.Another(), slots: s.slots, before: s.primary.Info}
		t.Patience = transferSilenceMax
		k.dir.own = append(k.dir.own, t.Node)
		limits, _ := t.Record("CONFIG", "GET", "proto-max-bulk-len", "client-query-buffer-limit") // It may be switched off.
		t.payloadMax = cmp.Or(min(limits.Int("proto-max-bulk-len"), limits.Int("client-query-buffer-limit")), math.MaxInt64)
		k.targets = append(k.targets, t)
	}
	return nil
}

func (k *keyRestore) findWatched(ctx context.Context) (shards []*shard, err error) {
	within, err := k.lockData(ctx)
	if err != nil {
		return nil, err
	}
	if within.cluster != nil {
		shards, err = k.findShards(ctx, within)
	} else {
		shards, err = k.findOnlyShard(ctx, within.names[0])
	}
	k.subject = within.String()
	k.healthy = func() error {
		for _, s := range shards {
			switch f, err := survey(k.dir, s.name, restorePolicy); {
			case err != nil:
				return err
			case f.primary != s.primary:
				return retry.Finalf("%s has become the primary", f.primary)
			}
		}
		return nil
	}
	for _, s := range shards {
		if !s.confirmed {
			k.ui.Caveat("%s of %s, so a newer primary would undo the restore", noMajority, s.name)
		}
	}
	return shards, err
}

// findOnlyShard returns a fleet as a shard that has all slots.
func (k *keyRestore) findOnlyShard(ctx context.Context, name string) ([]*shard, error) {
	f, err := k.findFleet(ctx, name)
	if err != nil {
		return nil, err
	}
	if f.primary.Info["shard_id"] != "" {
		return nil, errLateShard(name)
	}
	return []*shard{{fleet: *f, slots: *slot.Every()}}, nil
}

func (k *keyRestore) findInCluster(ctx context.Context, seed string) ([]*shard, error) {
	c, err := findCluster(ctx, k.runner, seed, true)
	if err != nil {
		return nil, err
	}
	k.shell.Target = c.seed.Target // Set-aside items are looked up there.
	planned := c.shards
	k.subject = "the cluster"
	k.healthy = func() error { return c.keeps(planned) }
	return planned, nil
}

func (k *keyRestore) findAlone(context.Context) ([]*shard, error) {
	n := &remote.Node{Kind: "server", Target: k.shell.Target}
	k.dir.own = append(k.dir.own, n)
	switch err := n.Refresh(); {
	case err != nil:
		return nil, err
	case hasSlots(n):
		return nil, fmt.Errorf("%s is a node of a cluster: use --cluster restore, or --sentinel for a strict cluster", n)
	case n.Info["role"] != "master":
		return nil, fmt.Errorf("%s is not a primary: name the primary, or use --sentinel", n)
	}
	k.subject = n.String()
	k.healthy = n.Refresh
	return []*shard{{fleet: fleet{primary: n}, slots: *slot.Every()}}, (&cluster{runner: k.runner}).keepOthersOut(n)
}

// beganMs returns the primary's Unix time at the start of the task.
func (t *keyTarget) beganMs() int64 { return t.before.Int("server_time_usec") / 1000 }

func hasSlots(n *remote.Node) bool {
	return n.Info["cluster_enabled"] == "1" || n.Info["shard_id"] != ""
}

// enter connects if necessary, updates t.info, and selects a database. It fails unless the same process is still the
// primary. Nothing else reconnects, so no command can reach the wrong database.
func (t *keyTarget) enter(db int) error {
	if err := t.Refresh(); err != nil {
		return err
	}
	if t.Info["role"] != "master" || t.Info["run_id"] != t.before["run_id"] {
		return fmt.Errorf("%s has restarted, or is no longer the primary", t.Node)
	}
	// Reading a key for comparison should not protect it from eviction. Older servers refuse this.
	if _, err := t.Exchange("CLIENT", "NO-TOUCH", "ON"); err != nil && remote.Refusal(err) == "" {
		return err
	}
	if _, err := t.Exchange("SELECT", strconv.Itoa(db)); err != nil {
		return fmt.Errorf("database %d: %w", db, err)
	}
	return nil
}

// checkRoom fails if growing by so many bytes would take the primary over maxmemory, according to its last INFO.
func (t *keyTarget) checkRoom(bytes int64) error {
	limit := t.Info.Int("maxmemory")
	if free := max(limit-t.Node.CountedMemory(), 0); limit > 0 && bytes > free {
		return fmt.Errorf("%s needs about %s more, and has %s left before it evicts keys or refuses writes: raise "+
			"maxmemory, or restore fewer keys", t.Node, report.Size(bytes), report.Size(free))
	}
	return nil
}

// pace gives the replicas up to a second to catch up, so that the task does not overrun their output buffers.
func (t *keyTarget) pace() error {
	_, err := t.Exchange("WAIT", strconv.Itoa(len(t.Node.Followers())), "1000")
	return err
}
