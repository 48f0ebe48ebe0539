package monitor

import (
	"maps"
	"slices"
	"time"

	"valkey/internal/slot"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/members"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// census groups the watched primaries into strict clusters, and keeps each cluster's warnings and directory. It checks
// all shards once per lookEvery, however many of them call look, so that its cost is linear in their number.
type census struct {
	// watches is the same map as Monitor.watches.
	watches map[string]*watch
	// clusters is keyed by cluster ID.
	clusters map[string]*cluster
	lookAt   time.Duration
}

// look regroups the shards and recomputes each cluster's warnings, if lookEvery has passed since the last time.
func (c *census) look(now time.Duration) {
	if now < c.lookAt {
		return
	}
	c.lookAt = env.Beat(now, lookEvery)
	var shards []shard
	for _, w := range c.watches {
		if account := w.fleet.Shard(); account != nil {
			shards = append(shards, shard{Shard: account, watch: w})
		}
	}
	slices.SortFunc(shards, shard.compare)
	byCluster, seen := map[string][]shard{}, map[string]bool{}
	for _, s := range shards {
		if !seen[s.ID] { // A fleet may be watched under two names.
			seen[s.ID] = true
			byCluster[s.Cluster] = append(byCluster[s.Cluster], s)
		}
	}
	maps.DeleteFunc(c.clusters, func(id string, _ *cluster) bool { return byCluster[id] == nil })
	for id, shards := range byCluster {
		if c.clusters[id] == nil {
			c.clusters[id] = &cluster{}
		}
		c.clusters[id].look(shards, now)
		c.clusters[id].updateDirectory(shards)
	}
}

// of returns the cluster that f is a shard of, as of the last check, or nil.
func (c *census) of(f *observe.Fleet) *cluster {
	if account := f.Shard(); account != nil {
		return c.clusters[account.Cluster]
	}
	return nil
}

// directoryOf returns the directory of the cluster that f is a shard of, or nil.
func (c *census) directoryOf(f *observe.Fleet) *members.Directory {
	if found := c.of(f); found != nil {
		return found.directory
	}
	return nil
}

// clusterWarnings returns the warnings about the cluster that the primary is a shard of, as one text. Unlike
// warning.Join it omits none, since there is at most one of each kind.
func (d *diagnosis) clusterWarnings() string {
	if c := d.census.of(d.fleet); c != nil {
		return c.text
	}
	return ""
}

// clusterRemarks returns the cluster's warnings for the log. It returns them only for the cluster's first shard, so
// that each is logged once.
func (d *diagnosis) clusterRemarks() []warning.Warning {
	if c := d.census.of(d.fleet); c != nil && c.first == d.fleet.Name {
		return c.warnings
	}
	return nil
}

// addShard adds the fields of a strict cluster's shard to r, the primary's reply to SENTINEL PRIMARY.
func (w *watch) addShard(r *record) {
	s := w.fleet.Shard()
	if s == nil {
		return
	}
	r.text("shard-cluster", s.Cluster)
	r.text("shard-id", s.ID)
	r.number("shard-slots", int64(s.Owned))
	r.text("shard-slot-ranges", slot.RangesText(ownedBy(s).Ranges()))
	r.number("shard-exporting-slots", int64(s.Exporting))
	r.number("shard-importing-slots", int64(s.Importing))
	r.optional("cluster-warnings", w.diagnosis.clusterWarnings())
}
