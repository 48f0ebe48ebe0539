package cluster

import (
	"fmt"

	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// Publish sends a client's message to the other nodes, once the batch has ended.
func (n *Node) Publish(channel, message []byte, shard bool) {
	if size := len(channel) + len(message); size > publishedBytesMax {
		n.Log.Warnf("A published message of %d bytes is too large for the cluster bus and reaches only this node", size)
		return
	}
	n.enact(n.rules.Step(n.now(), core.Published{Channel: channel, Payload: message, Shard: shard}))
}

// Order carries out a subcommand of CLUSTER.
func (n *Node) Order(o topology.Order) error {
	actions, err := n.rules.Order(n.now(), o)
	n.perform(actions)
	return err
}

// SaveNodes writes the nodes file at once.
func (n *Node) SaveNodes() error {
	save := n.rules.Snapshot()
	if err := n.file.write(save); err != nil {
		return err
	}
	n.step(core.Saved{Serial: save.Serial})
	return nil
}

// report adds what only the shell knows.
type report struct {
	core.Report
	n *Node
}

// Info is the text of CLUSTER INFO.
func (r report) Info() string {
	return fmt.Sprintf("%stotal_cluster_links_buffer_limit_exceeded:%d\r\n", r.Report.Info(), r.n.overflows)
}

// Report is how the node stands.
func (n *Node) Report() engine.ClusterReport { return report{n.rules.Report(), n} }

// ResetStats starts the counts of CLUSTER INFO again.
func (n *Node) ResetStats() {
	n.rules.ResetStats()
	n.overflows = 0
}

// Links describes the connections with other nodes.
func (r report) Links() (links []engine.ClusterLink) {
	for _, l := range r.Report.Links() {
		described := engine.ClusterLink{Node: l.Node, Inbound: l.ID < 0, CreatedMs: l.CreatedMs}
		if open := r.n.links[l.ID]; open != nil {
			described.QueuedBytes = open.queuedBytes.Load()
		}
		links = append(links, described)
	}
	return links
}

// The values of engine.ClusterFaults.DropType that are no type.
const (
	dropNone = -1
	dropAll  = -2
)

// Impair changes DEBUG's switches.
func (n *Node) Impair(change func(*engine.ClusterFaults)) {
	change(&n.faults)
	n.Configure()
}

// KillLinks is DEBUG CLUSTERLINK KILL.
func (n *Node) KillLinks(id string, to, from bool) { n.step(core.Severed{ID: id, To: to, From: from}) }
