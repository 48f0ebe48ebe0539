package cluster

import (
	"fmt"

	"valkey/server/cluster/core"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
)

var (
	_ routing.Bus       = (*Node)(nil)
	_ routing.ModuleBus = (*Node)(nil)
)

// Publish sends a client's message to the other nodes, once the batch has ended.
func (n *Node) Publish(channel, message []byte, shard bool) {
	n.publish(core.Published{Channel: channel, Payload: message, Shard: shard})
}

// PublishToOtherShards is like Publish, but skips this node's shard, whose replicas get the message in the replication
// stream.
func (n *Node) PublishToOtherShards(channel, message []byte) {
	n.publish(core.Published{Channel: channel, Payload: message, Streamed: true})
}

func (n *Node) publish(p core.Published) {
	if size := len(p.Channel) + len(p.Payload); size > publishedBytesMax {
		n.Log.Warn().Int("bytes", size).Msg("A published message is too large for the cluster bus and reaches only this node")
		return
	}
	now := n.now()
	now.Busy = true // The caller may be a script, so role changes and key deletions must wait.
	n.enact(n.rules.Step(now, p))
}

// SendForModule sends a module's message, once the batch has ended.
func (n *Node) SendForModule(m topology.ModuleMessage) (ok bool) {
	if len(m.Payload) > publishedBytesMax || m.Node != "" && !n.rules.Report().Reaches(m.Node) {
		return false
	}
	now := n.now()
	now.Busy = true // The caller may be in a transaction, so role changes and key deletions must wait.
	n.enact(n.rules.Step(now, core.ModuleSent(m)))
	return true
}

// Pin keeps this node, as a replica, from taking over or migrating to another primary. It takes effect at the next
// tick.
func (n *Node) Pin() { n.pinned = true }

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

// AwaitSave returns a function that reports whether all changes so far to this node's vote, epoch, role and slots have
// reached the nodes file.
func (n *Node) AwaitSave() (saved func() bool) {
	serial := n.rules.Promised()
	n.awaitedSave = serial
	return func() bool { return n.rules.Durable(serial) }
}

// report extends core.Report with statistics about the cluster bus connections, which package core does not know.
type report struct {
	core.Report
	n *Node
}

// Info is the text of CLUSTER INFO.
func (r report) Info() string {
	return fmt.Sprintf("%stotal_cluster_links_buffer_limit_exceeded:%d\r\n"+
		"total_cluster_links_established_inbound:%d\r\ntotal_cluster_links_established_outbound:%d\r\n",
		r.Report.Info(), r.n.overflows, r.n.linksIn.Load(), r.n.linksOut.Load())
}

// Report returns read access to the node's state, for CLUSTER INFO, NODES and the like.
func (n *Node) Report() routing.Report { return report{n.rules.Report(), n} }

// resetStats zeroes the counters of CLUSTER INFO.
func (n *Node) resetStats() {
	n.rules.ResetStats()
	n.overflows = 0
	n.linksIn.Store(0)
	n.linksOut.Store(0)
}

// Links describes the connections with other nodes.
func (r report) Links() (links []routing.Link) {
	for _, l := range r.Report.Links() {
		described := routing.Link{Node: l.Node, Inbound: l.ID < 0, CreatedMs: l.CreatedMs}
		if open := r.n.links[l.ID]; open != nil {
			described.QueuedBytes = open.queuedBytes.Load()
		}
		links = append(links, described)
	}
	return links
}

// Special values of routing.Faults.DropType, which otherwise holds a message type.
const (
	dropNone = -1
	dropAll  = -2
)

// Impair applies change to the faults that DEBUG injects into the bus.
func (n *Node) Impair(change func(*routing.Faults)) {
	change(&n.faults)
	n.Configure()
}

// KillLinks is DEBUG CLUSTERLINK KILL.
func (n *Node) KillLinks(id string, to, from bool) { n.step(core.Severed{ID: id, To: to, From: from}) }
