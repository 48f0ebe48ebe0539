// Package topology describes a cluster as one node sees it at one moment: the nodes, and which of them serves each
// slot. The node's rules produce a View, and the engine routes commands by it.
package topology

import (
	"slices"

	"valkey/internal/slot"
)

type (
	// Slots is a set of hash slots.
	Slots = slot.Set
	// Range is a range of consecutive hash slots.
	Range = slot.Range
)

// Endpoint holds the addresses of a node. Zero ports and empty strings are not announced.
type Endpoint struct {
	// IP is empty while the node does not know its own address.
	IP               string
	TCPPort, TLSPort int
	BusPort          int

	Hostname string
	// ClientIPv4 and ClientIPv6, if set, are given to clients instead of IP.
	ClientIPv4, ClientIPv6 string
	// ClientTCPPort and ClientTLSPort, if set, are given to clients instead of TCPPort and TLSPort.
	ClientTCPPort, ClientTLSPort int
	Zone                         string
}

// Node is one member of the cluster.
type Node struct {
	ID, ShardID string
	Endpoint

	Replica bool
	// Primary is nil for a primary, and for a replica whose primary is unknown.
	Primary *Node
	// Replicas is ordered by ID.
	Replicas []*Node
	// Failed is set if a majority of the primaries considers the node down (FAIL).
	Failed bool
	// Offset is the replication offset that the node last reported. It is guarded by the engine lock.
	Offset int64
	// Slots are the slots that the node owns. A replica has none.
	Slots Slots
}

// View is the cluster at one moment. Once it is published, only the nodes' offsets and SlotsReplies change.
type View struct {
	Myself *Node
	// Nodes is ordered by ID, and includes Myself.
	Nodes []*Node
	// OK is false while the cluster is down.
	OK bool
	// Unplaced are the slots of a strict cluster whose owner has no known address. No node is shown with them.
	Unplaced Slots

	// Migrating and Importing hold the slots that Myself's shard is moving key by key, with the node at the other end.
	Migrating, Importing map[int]*Node

	// Runs covers the slots that have an owner, in ascending order. IndexSlots sets it.
	Runs []Run
	// runOf is nil before IndexSlots.
	runOf *runIndex

	// SlotsReplies caches the replies to CLUSTER SLOTS, which clients poll. The engine lock guards it.
	SlotsReplies map[string][]byte
}

// Run is a maximal range of consecutive slots with the same owner.
type Run struct {
	Range
	Owner *Node
}

// runIndex maps each slot to 1 + its index in View.Runs, or to 0 if the slot has no owner. It holds no pointers, so
// that views can share it and the garbage collector skips it: a resharding creates several views per moved slot.
type runIndex [slot.Count]uint16

// IndexSlots builds Runs and the slot index from the nodes' slots. It reuses the index of previous, which may be nil,
// if the ranges are the same.
func (v *View) IndexSlots(previous *View) {
	v.Runs = nil
	for _, n := range v.Nodes {
		for _, r := range n.Slots.Ranges() {
			v.Runs = append(v.Runs, Run{r, n})
		}
	}
	slices.SortFunc(v.Runs, func(a, b Run) int { return a.First - b.First })
	if previous != nil && slices.EqualFunc(v.Runs, previous.Runs, func(a, b Run) bool { return a.Range == b.Range }) {
		v.runOf = previous.runOf
		return
	}
	v.runOf = new(runIndex)
	for i, r := range v.Runs {
		places := v.runOf[r.First : r.Last+1]
		places[0] = uint16(i + 1)
		for filled := 1; filled < len(places); filled *= 2 {
			copy(places[filled:], places[:filled])
		}
	}
}

// Owner returns the node that serves a slot, or nil.
func (v *View) Owner(slot int) *Node {
	if v.runOf == nil || v.runOf[slot] == 0 {
		return nil
	}
	return v.Runs[v.runOf[slot]-1].Owner
}

// LastOfRun returns the last slot of the Run that contains slot, or slot itself if it has no owner.
func (v *View) LastOfRun(slot int) int {
	if v.Owner(slot) == nil {
		return slot
	}
	return v.Runs[v.runOf[slot]-1].Last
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

// CouldSucceed reports whether a replica is up and has data, so that an election could make it its shard's primary.
func (n *Node) CouldSucceed() bool { return !n.Failed && n.Offset > 0 }

// At returns the node that serves clients at an address, or nil.
func (v *View) At(host string, port int) *Node {
	for _, n := range v.Nodes {
		hosts := []string{n.IP, n.Hostname, n.ClientIPv4, n.ClientIPv6}
		ports := []int{n.TCPPort, n.TLSPort, n.ClientTCPPort, n.ClientTLSPort}
		if host != "" && port != 0 && slices.Contains(hosts, host) && slices.Contains(ports, port) {
			return n
		}
	}
	return nil
}
