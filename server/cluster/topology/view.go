// Package topology describes a cluster as one node sees it at one moment: the nodes, and which of them serves each
// slot. The node's rules produce a View, and the engine routes commands by it.
package topology

import "valkey/internal/slot"

type (
	// Slots is a set of hash slots.
	Slots = slot.Set
	// Range is a run of them.
	Range = slot.Range
)

// Endpoint is how a node is reached. A port of 0 and an empty text are not announced.
type Endpoint struct {
	IP               string // empty while the node does not know its own address
	TCPPort, TLSPort int
	BusPort          int

	Hostname                     string
	ClientIPv4, ClientIPv6       string // given to clients in place of IP
	ClientTCPPort, ClientTLSPort int    // given to clients in place of TCPPort and TLSPort
	Zone                         string
}

// Node is one member of the cluster.
type Node struct {
	ID, ShardID string
	Endpoint

	Replica  bool
	Primary  *Node   // nil for a primary, and for a replica whose primary is unknown
	Replicas []*Node // ordered by ID
	Failed   bool    // a majority of the primaries holds it to be down
	Offset   int64   // of replication, as the node last reported it; guarded by the engine lock
	Slots    Slots   // that it owns; none for a replica
}

// View is the cluster at one moment. Once it has been handed out, only the nodes' offsets change.
type View struct {
	Myself *Node
	Nodes  []*Node // ordered by ID, Myself included
	OK     bool    // false while the cluster is down

	Owners [slot.Count]*Node // nil for a slot that nobody serves
	// Migrating and Importing are the open slots of Myself's shard, with the node at the other end.
	Migrating, Importing map[int]*Node
}

// Node returns the node with an ID, or nil.
func (v *View) Node(id string) *Node {
	for _, n := range v.Nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Shard returns the primary of the node's shard: the node itself, unless it replicates a known primary.
func (n *Node) Shard() *Node {
	if n.Primary != nil {
		return n.Primary
	}
	return n
}
