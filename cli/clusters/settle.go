package clusters

import (
	"slices"
	"time"
)

const (
	// linkMax is how long a replica may take to begin its sync: more than the default of repl-diskless-sync-delay.
	linkMax = 15 * time.Second
	// meetEvery is how often a new node is introduced to the nodes that do not know it.
	meetEvery = 2 * time.Second
)

// settled reports whether all nodes agree on the slots, and each sees every other node in its actual role.
func (m *manager) settled() (bool, error) {
	if agreed, err := m.agree(); !agreed {
		return false, err
	}
	for _, n := range m.nodes {
		for _, other := range m.nodes {
			if seen := find(n.others, other.id); other != n && (seen == nil || seen.primary != other.primary) {
				return false, nil
			}
		}
	}
	return true, nil
}

// conclude waits until the cluster has settled, so that the next command finds it healthy. A failure is only a warning,
// since the change has been made.
func (m *manager) conclude() {
	if err := m.wait("the agreement of all nodes", m.settled); err != nil {
		m.say(warn, "[WARNING] The change is made, but %v", err)
	}
}

// awaitMember waits until all nodes know the new node n and the cluster is ready. It keeps repeating MEET, because the
// others ban a recently removed node for a minute, and drop it again until then.
func (m *manager) awaitMember(n *node) error {
	m.nodes = append(m.nodes, n)
	metAt := time.Now()
	return m.waitUpTo(2*waitMax, "the joining of the new node", func() (bool, error) {
		if ready, err := m.ready(); ready || err != nil || time.Since(metAt) < meetEvery {
			return ready, err
		}
		metAt = time.Now()
		for _, other := range m.nodes {
			if other != n && find(slices.Concat(other.others, other.lost), n.id) == nil {
				if err := n.meet(other); err != nil {
					return false, err
				}
			}
		}
		return false, nil
	})
}

// awaitSync waits until the replicas among nodes have synced with their primaries, and warns of any that fail to. So
// that timeouts do not add up, it watches all replicas together, and skips those on which it gave up earlier.
func (m *manager) awaitSync(nodes ...*node) {
	start, activeAt := time.Now(), map[*node]time.Time{}
	for _, n := range nodes {
		if !slices.Contains(m.unsynced, n) {
			activeAt[n] = start
		}
	}
	for said := false; ; time.Sleep(pollEvery) {
		for n, active := range activeAt {
			v, err := n.try("INFO")
			switch {
			case infoField(v, "role") == "master", infoField(v, "master_link_status") == "up":
				delete(activeAt, n)
			case err != nil, time.Since(active) > linkMax, time.Since(start) > syncMax:
				m.say(warn, "[WARNING] The replica %s has not got its primary's data: see its log.", n.addr())
				m.unsynced = append(m.unsynced, n)
				delete(activeAt, n)
			case infoField(v, "master_sync_in_progress") == "1", infoField(v, "loading") == "1":
				activeAt[n] = time.Now()
			}
		}
		if len(activeAt) == 0 {
			return
		}
		if !said && time.Since(start) > progressEvery {
			said = true
			for n := range activeAt {
				m.print("Waiting for the replica %s to copy its primary's data\n", n.addr())
			}
		}
	}
}

// awaitReplicasOf calls awaitSync for the current replicas of primary.
func (m *manager) awaitReplicasOf(primary *node) {
	now := *primary
	if now.look() != nil {
		return // The next command to this node will report the error.
	}
	var replicas []*node
	for _, other := range now.others {
		if n := m.find(other.id); n != nil && other.primary == primary.id {
			replicas = append(replicas, n)
		}
	}
	m.awaitSync(replicas...)
}
