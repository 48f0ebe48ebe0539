package core

import "valkey/server/cluster/wire"

// validity decides whether a replica's data is recent enough for an automatic election. That depends on how long its
// replication link has been silent, which a restart forgets, and a power cut restarts every node. A replica that has
// had no link since it started therefore needs two kinds of evidence: its nodes file says that its data was recent when
// it last ran, and each voter confirms that the primary did not keep running after the replica had failed.
type validity struct {
	n *Node
	// current is set while this replica's data is recent and is kept in an AOF. It is saved as nodesfile.File.Current.
	current bool
}

// restarted reports whether this replica has had no link to its primary since its start.
func (v *validity) restarted() bool { return v.n.role.primaryHeardMs() == 0 }

// recent reports whether this replica has heard from its primary as recently as cluster-replica-validity-factor
// requires. If it has had no link since it started, the age counts from the end of the startup load.
func (v *validity) recent() bool {
	n, s := v.n, &v.n.settings
	sinceMs := n.role.primaryHeardMs()
	if v.restarted() {
		if !v.current || !s.AppendOnly || n.role.foreign || !n.now.Loading && n.myself.offset == 0 {
			return false
		}
		sinceMs = n.detector.startedMs
	}
	return n.now.msSince(sinceMs)-s.NodeTimeoutMs <= s.ReplPingMs+s.NodeTimeoutMs*s.ValidityFactor
}

// step updates v.current, and schedules a save of the nodes file when it changes. v.current is true only with an AOF,
// since nothing else restores the latest data after a restart.
func (v *validity) step() {
	n := v.n
	if current := n.myself.primary != nil && n.settings.AppendOnly && v.recent(); current != v.current {
		v.current, n.unsaved = current, true
	}
}

// allows reports whether this replica's data is recent enough for it to start an automatic election.
func (v *validity) allows() bool { return v.n.settings.ValidityFactor == 0 || v.recent() }

// needsVouching reports whether this replica may count only votes with the Vouched mark, by which a voter confirms that
// the primary did not keep running while the replica was down.
func (v *validity) needsVouching() bool { return v.n.settings.ValidityFactor > 0 && v.restarted() }

// heard runs on each message from primary. It records which of primary's replicas are flagged as failed although
// primary is still running.
func (v *validity) heard(primary *member) {
	for _, r := range primary.replicas {
		r.outlived = r.is(wire.Failed)
	}
}
