package routing

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// BusOf returns a server's bus, or nil if it acts as a standalone server.
func BusOf(server *engine.Parts) Bus {
	if server.States.Any(state.Unsharded) {
		return nil
	}
	return engine.Feature[Bus](server)
}

// LinkBytes returns the number of bytes queued for sending on all links of the server's bus.
func LinkBytes(server *engine.Parts) (n int64) {
	if bus := BusOf(server); bus != nil {
		for _, l := range bus.Report().Links() {
			n += l.QueuedBytes
		}
	}
	return n
}

// AppendAcks appends to acks the offset that each online replica of the server has acknowledged.
func AppendAcks(acks []topology.Ack, server *engine.Parts) []topology.Ack {
	for _, cl := range server.Repl.Replicas() {
		if r := cl.Replica; r.State == session.ReplicaOnline && !cl.CloseASAP {
			acks = append(acks, topology.Ack{ID: r.NodeID, Offset: r.AckOffset})
		}
	}
	return acks
}

// Bus is what commands need from this server's cluster node.
type Bus interface {
	// Publish sends a Pub/Sub message to all other nodes or, if shard is set, only to those of this node's shard.
	Publish(channel, message []byte, shard bool)
	// PublishToOtherShards sends a Pub/Sub message to the nodes outside this node's shard.
	PublishToOtherShards(channel, message []byte)
	// Order changes the topology, or returns the error reply for the client.
	Order(o topology.Order) error
	// SaveNodes writes the nodes file under the engine lock.
	SaveNodes() error
	// AwaitSave returns a function that reports whether this node's current slots, including migrating and importing ones,
	// have reached the nodes file. Clients that wait for replicas are checked again after that save.
	AwaitSave() (saved func() bool)
	// Report describes the state of the node.
	Report() Report
	// Impair makes the bus misbehave, for tests.
	Impair(change func(*Faults))
	// KillLinks closes the outbound link to the node id, the inbound link from it, or both. An empty id means all nodes.
	KillLinks(id string, to, from bool)
}

// ModuleBus is what loaded modules need from this server's cluster node.
type ModuleBus interface {
	// SendForModule sends a module's message. It fails if the message is too large, or its target node has no link.
	SendForModule(m topology.ModuleMessage) (ok bool)
	// Pin keeps this node, as a replica, from taking over or migrating to another primary, for the life of the process.
	Pin()
	// Report describes the state of the node.
	Report() Report
}

// Libraries is what the cluster needs from the host of loaded modules. The statically linked server has no such host.
type Libraries interface {
	// Receive delivers a module message from another node, and must not retain its payload. It may be called while a
	// command has yielded.
	Receive(m topology.ModuleMessage)
	// MayMoveSlots returns the error for a client if a module cannot take part in an atomic migration.
	MayMoveSlots() error
}

// Report answers questions about the cluster that a topology.View does not.
type Report interface {
	// Linked reports whether the node id is this one, or has working links with it. LinksDigest changes when that does.
	Linked(id string) bool
	LinksDigest() uint32
	// Info is the text of CLUSTER INFO.
	Info() string
	// Describe returns the CLUSTER NODES line of the node id, with the address that suits client. An empty id means all
	// nodes.
	Describe(id string, client topology.Client) string
	// View returns the current topology.
	View() *topology.View
	// Standings returns the status of every known node, including those still in a handshake.
	Standings() []topology.Standing
	// FailureReports is how many primaries report that a node is down.
	FailureReports(id string) int
	// ConfigEpoch is this node's configuration epoch.
	ConfigEpoch() uint64
	// Links describes the connections of the bus.
	Links() []Link
}

// Link is a connection of the bus.
type Link struct {
	Node        string
	Inbound     bool
	CreatedMs   clock.Wall
	QueuedBytes int64
}

// Faults are the faults that DEBUG can inject into the bus.
type Faults struct {
	// DropType is the type of message to drop on arrival: -1 for none, -2 for all.
	DropType       int
	CloseOnDrop    bool
	NoRandomPing   bool
	NoReconnection bool
}
