package engine

import "valkey/server/cluster/topology"

// Cluster is this node's place in a cluster, and its bus. Hosts has none unless cluster-enabled is set.
type Cluster interface {
	// Publish sends a message to the subscribers of all other nodes, or to those of this node's shard.
	Publish(channel, message []byte, shard bool)
	// Order changes the topology, or returns an error that the client is told.
	Order(o topology.Order) error
	// SaveNodes writes the nodes file while everybody waits.
	SaveNodes() error
	// Report is how the node stands.
	Report() ClusterReport
	// ResetStats starts the counts of CLUSTER INFO again.
	ResetStats()
	// Impair makes the bus misbehave, for tests.
	Impair(change func(*ClusterFaults))
	// KillLinks closes the connections to a node, from it, or both. An empty id means all nodes.
	KillLinks(id string, to, from bool)
}

// ClusterReport answers questions about the cluster that a topology.View does not.
type ClusterReport interface {
	// Info is the text of CLUSTER INFO.
	Info() string
	// Describe is a node's line of CLUSTER NODES, as a kind of client is to see it. An empty id means all nodes.
	Describe(id string, client topology.Client) string
	// View is the present topology.
	View() *topology.View
	// FailureReports is how many primaries report that a node is down.
	FailureReports(id string) int
	// ConfigEpoch is the epoch of this node's own claim.
	ConfigEpoch() uint64
	// Links describes the connections of the bus.
	Links() []ClusterLink
}

// ClusterLink is a connection of the bus.
type ClusterLink struct {
	Node        string
	Inbound     bool
	CreatedMs   int64 // Unix time
	QueuedBytes int64
}

// ClusterFaults are DEBUG's switches of the bus.
type ClusterFaults struct {
	DropType       int // of the messages that are dropped on arrival; -1 for none, -2 for all
	CloseOnDrop    bool
	NoRandomPing   bool
	NoReconnection bool
}
