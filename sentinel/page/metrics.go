package page

import (
	"slices"
	"time"

	"valkey/frontend/web"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// metrics answers /metrics with the series from INFO, the group, each primary and each strict cluster.
func (s site) metrics(r web.Request) web.Reply {
	info, err := web.Read(r, s.Info)
	if err != nil {
		return web.Unavailable(err)
	}
	t, err := s.readTopology(r, "")
	if err != nil {
		return web.Unavailable(err)
	}
	names := make([]string, len(t.Primaries))
	for i := range t.Primaries {
		names[i] = t.Primaries[i].name
	}
	pasts, err := readEach(r, names, func(name string) past {
		all, _ := s.Decisions(name)
		return past{lastFailover(all), lastBackup(all)}
	})
	if err != nil {
		return web.Unavailable(err)
	}
	var m web.Metrics
	m.AddInfo(string(info))
	addGroup(&m, &t.Group)
	for i, name := range names {
		addFleet(&m, &t.Primaries[i])
		addFrontPorts(&m, name, &t.Primaries[i].FrontPorts)
		addFailover(&m, name, pasts[i].failover)
		if at := pasts[i].backup; !at.IsZero() {
			m.Gauge("sentinel_last_backup_age_seconds", "Time since the task backup last succeeded.",
				max(time.Since(at).Seconds(), 0), "master_name", name)
		}
	}
	for i := range t.Clusters {
		addCluster(&m, &t.Clusters[i])
	}
	return m.Reply()
}

// past is what the metrics take from a primary's HISTORY: its last failover and the time of its last backup.
type past struct {
	failover *timeline
	backup   time.Time
}

func lastBackup(all []ledger.Decision) (at time.Time) {
	for _, d := range all {
		if d.What == ledger.WhatBackup {
			at = d.At
		}
	}
	return at
}

func addGroup(m *web.Metrics, g *Group) {
	voters := count(g.Members, func(m Member) bool { return m.Voter })
	m.Flag("sentinel_raft_is_leader", "Whether this sentinel leads its group.", g.Role == "leader")
	m.Flag("sentinel_raft_in_contact", "Whether this sentinel has contact with a majority of its group.", g.InContact)
	m.Gauge("sentinel_raft_voters", "Members of the group that have a vote.", float64(voters))
	m.Gauge("sentinel_raft_learners", "Members of the group that have no vote.", float64(len(g.Members)-voters))
}

// addFleet adds the series of a primary. Series that redis_exporter also has use the same labels.
func addFleet(m *web.Metrics, f *fleet) {
	r, named := f.Record, []string{"master_name", f.name}
	placed := []string{"master_name", f.name, "master_address", f.Primary.Address}
	m.Flag("sentinel_master_status", "Whether the primary is not found down.", !r.has("s_down") && !r.has("o_down"),
		placed...)
	for _, g := range []struct {
		name, help string
		value      int64
	}{
		{"slaves", "Known replicas.", int64(len(f.Replicas))},
		{"ok_slaves", "Replicas that answer and follow the primary.", int64(f.replicasUp())},
		{"sentinels", "Known sentinels of the primary, this one included.", int64(len(f.Sentinels))},
		{"ok_sentinels", "Sentinels that answer, this one included.", int64(f.sentinelsUp())},
		{"setting_ckquorum", "Sentinels that must agree that the primary is down.", r.number("quorum")},
		{"config_epoch", "Epoch of the failover that chose the primary.", r.number("config-epoch")},
	} {
		m.Gauge("sentinel_master_"+g.name, g.help, float64(g.value), placed...)
	}
	m.Flag("sentinel_master_ckquorum_status", "Whether CKQUORUM passes.", f.Quorum, named...)
	m.Flag("sentinel_failover_possible", "Whether CKQUORUM passes and a replica could be promoted.", f.Possible, named...)
	m.Flag("sentinel_failover_paused", "Whether an operator or the budget holds failovers back.", r["paused-by"] != "",
		named...)
	for _, kind := range warning.Risks() {
		found := slices.ContainsFunc(f.Problems, func(p problem) bool { return p.Code == kind.Code })
		m.Flag("sentinel_failover_risk", "Whether CKQUORUM has the warning with a code.", found,
			"master_name", f.name, "code", kind.Code)
	}
	lease, strict := r["sync-lease"]
	if strict {
		m.Flag("sentinel_sync_lease_held", "Whether the strict primary holds its lease.", lease == "held", named...)
		m.Flag("sentinel_sync_alone", "Whether the in-sync set has one server.", f.isAlone(), named...)
	}
	for _, replica := range f.Replicas {
		labels := []string{"master_name", f.name, "replica", replica.Address}
		if replica.LagBytes != nil {
			m.Gauge("sentinel_replica_lag_bytes", "Bytes that a replica had not acknowledged at the primary's last INFO.",
				float64(*replica.LagBytes), labels...)
		}
		if strict {
			m.Flag("sentinel_replica_in_sync", "Whether a replica is in the in-sync set.", replica.InSync, labels...)
		}
	}
}

// addCluster adds the series of a strict cluster and its shards. The label is not called "cluster", since many
// Prometheus installations add a label of that name to every series.
func addCluster(m *web.Metrics, c *cluster) {
	named := []string{"shard_cluster", c.ID}
	m.Gauge("sentinel_cluster_shards", "Shards of a strict cluster that this sentinel hears.", float64(len(c.Shards)),
		named...)
	m.Gauge("sentinel_cluster_slots_owned", "Slots that one of those shards owns.", float64(c.Owned), named...)
	m.Gauge("sentinel_cluster_slots_served", "Slots whose owner holds its lease.", float64(c.Served), named...)
	for _, kind := range warning.OfClusters() {
		found := slices.ContainsFunc(c.Problems, func(p problem) bool { return p.Code == kind.Code })
		m.Flag("sentinel_cluster_warning", "Whether CKQUORUM has the warning with a code for a strict cluster.", found,
			"shard_cluster", c.ID, "code", kind.Code)
	}
	for _, s := range c.Shards {
		labels := []string{"master_name", s.name, "shard_cluster", c.ID}
		m.Gauge("sentinel_shard_slots", "Slots that a shard owns.", float64(s.Slots), labels...)
		m.Gauge("sentinel_shard_exporting_slots", "Slots that are leaving a shard.", float64(s.Exporting), labels...)
		m.Gauge("sentinel_shard_importing_slots", "Slots that are arriving at a shard.", float64(s.Importing), labels...)
	}
}

// addFailover adds the current phase and the timings of t, the primary's last failover, which may be nil. They come
// from the agreed history, so every sentinel shows the same values, even after a restart.
func addFailover(m *web.Metrics, name string, t *timeline) {
	for _, phase := range phases {
		labels := []string{"master_name", name, "phase", phase}
		if phase != phases[0] { // The first phase is already over when a failover is agreed.
			m.Flag("sentinel_failover_phase", "Whether a failover is in a phase.", t != nil && t.Phase == phase, labels...)
		}
		if t != nil {
			m.Gauge("sentinel_last_failover_phase_seconds", "Time that the last failover spent in a phase.",
				t.spent(phase).Seconds(), labels...)
		}
	}
	if t != nil {
		m.Gauge("sentinel_last_failover_timestamp_seconds", "When the last failover began.", float64(t.StartMs)/1e3,
			"master_name", name)
		m.Flag("sentinel_last_failover_completed", "Whether it has completed.", t.Outcome == outcomes["end"],
			"master_name", name)
	}
}
