package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// stateAdopted is the shard_state in INFO of a shard that has all slots, and still serves non-cluster clients.
const stateAdopted = "adopted"

// The states of a slot range in a shard's map that tasks distinguish. "prepared": the range has arrived, but its source
// has not confirmed that yet. "given": it has moved away. "superseded": it has a newer owner, so its keys are hidden.
const (
	slotOwned      = "owned"
	slotPrepared   = "prepared"
	slotGiven      = "given"
	slotSuperseded = "superseded"
)

// slotRun is a row of SLOTMAP GET.
type slotRun struct {
	slot.Range
	state   string
	version int64
	// peer is the id of the shard at the other end of a move.
	peer string
}

// slotMap is a shard's record of the slots that it owns or has owned.
type slotMap []slotRun

func parseSlotMap(v resp.Value) (m slotMap, err error) {
	const first, last, state, version, peer = 0, 1, 2, 3, 4 // column indexes
	for _, row := range v.Elems {
		f := row.Elems
		if len(f) <= peer || f[first].Int < 0 || f[first].Int > f[last].Int || f[last].Int >= slot.Count {
			return nil, errors.New("SLOTMAP GET has a row that is no range of slots")
		}
		span := slot.Range{First: int(f[first].Int), Last: int(f[last].Int)}
		m = append(m, slotRun{Range: span, state: f[state].Str, version: f[version].Int, peer: f[peer].Str})
	}
	return m, nil
}

// slots returns the slots that are in any of the given states.
func (m slotMap) slots(states ...string) *slot.Set {
	var ranges []slot.Range
	for _, run := range m {
		if slices.Contains(states, run.state) {
			ranges = append(ranges, run.Range)
		}
	}
	return slot.SetOf(ranges...)
}

// strictShard is a point-in-time view of a fleet that is a shard of a strict cluster.
type strictShard struct {
	*fleet
	// speaker is the server from which slotMap was read, and its info dates from the same time. It is the primary, unless
	// the primary does not answer.
	speaker     *remote.Node
	id, cluster string
	slotMap     slotMap
}

func (s *strictShard) owned() *slot.Set { return s.slotMap.slots(slotOwned) }

// strictCluster is the shards of one cluster that the sentinels watch.
type strictCluster struct {
	id string
	// shards is sorted by name.
	shards []*strictShard
	// unread has an error for each primary none of whose servers could be read. Any of those may be a shard of this
	// cluster.
	unread []error
}

func (c *strictCluster) names() []string {
	names := make([]string, len(c.shards))
	for i, s := range c.shards {
		names[i] = s.name
	}
	return names
}

// named returns the shard with the given name, or nil.
func (c *strictCluster) named(name string) *strictShard {
	if i := slices.Index(c.names(), name); i >= 0 {
		return c.shards[i]
	}
	return nil
}

// checkWhole fails if a shard with slots may be missing from c: some slots have no owner, and a shard knows of more
// shards than c has.
func (c *strictCluster) checkWhole() error {
	if c.ownedSlots().Len() == slot.Count {
		return nil
	}
	for _, s := range c.shards {
		if err := c.checkKnownTo(s); err != nil {
			return err
		}
	}
	return nil
}

// checkKnownTo fails if s knows of more shards on the cluster bus than the task has found.
func (c *strictCluster) checkKnownTo(s *strictShard) error {
	known := int(s.speaker.Info.Int("shard_known_shards"))
	if known <= len(c.shards) {
		return nil
	}
	err := fmt.Errorf("%s knows %d shards, and the sentinels lead to %d (%s)", s.speaker, known, len(c.shards),
		strings.Join(c.names(), ", "))
	if len(c.unread) > 0 {
		err = fmt.Errorf("%w: %w", err, c.unread[0])
	}
	return fmt.Errorf("%w; %s", err, adviceOnAbsentShard)
}

// readShard reads the shard name from the first of its servers that answers. It returns nil and no error for a fleet
// without a slot map.
func readShard(d *directory, name string) (*strictShard, error) {
	f, err := d.locate(name)
	if err != nil {
		return nil, err
	}
	var first error
	for _, n := range f.servers() {
		s, err := f.shardAt(n)
		if err == nil {
			return s, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, fmt.Errorf("%s: %w", name, first)
}

func (f *fleet) shardAt(n *remote.Node) (*strictShard, error) {
	switch err := n.Refresh(); {
	case err != nil:
		return nil, err
	case n.Info["shard_state"] != "" && n.Info["loading"] == "1":
		return nil, errLoading(n)
	case n.Info["shard_id"] == "":
		return nil, nil
	}
	v, err := n.Repeatable("SLOTMAP", "GET")
	if err != nil {
		return nil, err
	}
	s := &strictShard{fleet: f, speaker: n, id: n.Info["shard_id"], cluster: n.Info["shard_cluster"]}
	s.slotMap, err = parseSlotMap(v)
	return s, err
}

// strictClusters reads every primary that the sentinels watch, and returns the clusters among them.
func strictClusters(d *directory) (clusters []*strictCluster, unread []error, err error) {
	names, err := d.watchedIfAny()
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		s, err := readShard(d, name)
		if err != nil {
			unread = append(unread, err)
		}
		if s == nil {
			continue
		}
		i := slices.IndexFunc(clusters, func(c *strictCluster) bool { return c.id == s.cluster })
		if i < 0 {
			i = len(clusters)
			clusters = append(clusters, &strictCluster{id: s.cluster})
		}
		clusters[i].shards = append(clusters[i].shards, s)
	}
	for _, c := range clusters {
		c.unread = unread
	}
	return clusters, unread, nil
}

// findStrictCluster returns the cluster of the shard name, or the only cluster if name is "". It returns nil and no
// error if that primary is not a shard, or if none is. If it finds no cluster and a primary cannot be read, it fails,
// as that primary may be a shard.
func findStrictCluster(d *directory, name string) (*strictCluster, error) {
	if name != "" {
		if s, err := readShard(d, name); s == nil {
			return nil, err
		}
	}
	clusters, unread, err := strictClusters(d)
	if name != "" {
		clusters = slices.DeleteFunc(clusters, func(c *strictCluster) bool { return c.named(name) == nil })
	}
	switch {
	case err != nil:
		return nil, err
	case len(clusters) == 1:
		return clusters[0], nil
	case len(clusters) == 0:
		return nil, cmp.Or(unread...)
	}
	return nil, errSeveralClusters(clusters)
}

func errSeveralClusters(clusters []*strictCluster) error {
	choices := make([]string, len(clusters))
	for i, c := range clusters {
		choices[i] = c.shards[0].name
	}
	return retry.Finalf("there are %d strict clusters: choose with --primary-name %s", len(clusters),
		strings.Join(choices, "|"))
}
