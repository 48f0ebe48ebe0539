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

// LinkBytes is what waits to be sent on the links of a server's bus.
func LinkBytes(server *engine.Parts) (n int64) {
	if bus := BusOf(server); bus != nil {
		for _, l := range bus.Report().Links() {
			n += l.QueuedBytes
		}
	}
	return n
}

// AppendAcks lists how far the replicas that receive a server's stream have acknowledged it.
func AppendAcks(acks []topology.Ack, server *engine.Parts) []topology.Ack {
	for _, cl := range server.Repl.Replicas() {
		if r := cl.Replica; r.State == session.ReplicaOnline && !cl.CloseASAP {
			acks = append(acks, topology.Ack{ID: r.NodeID, Offset: r.AckOffset})
		}
	}
	return acks
}

// Bus is this node's membership of a cluster, as commands use it.
type Bus interface {
	// Publish sends a message to the subscribers of all other nodes, or to those of this node's shard.
	Publish(channel, message []byte, shard bool)
	// PublishToOtherShards sends one to the subscribers of the nodes outside this node's shard.
	PublishToOtherShards(channel, message []byte)
	// Order changes the topology, or returns an error that the client is told.
	Order(o topology.Order) error
	// SaveNodes writes the nodes file under the engine lock.
	SaveNodes() error
	// AwaitSave returns a check of whether the nodes file has this node's present slots, open ones included. Clients
	// that wait for replicas are looked at again after that save.
	AwaitSave() (saved func() bool)
	// Report describes the state of the node.
	Report() Report
	// Impair makes the bus misbehave, for tests.
	Impair(change func(*Faults))
	// KillLinks closes the connections to a node, from it, or both. An empty id means all nodes.
	KillLinks(id string, to, from bool)
}

// ModuleBus is that membership as loaded modules use it.
type ModuleBus interface {
	// SendForModule sends a module's message. It fails if that is too large, or is for one node to which no link leads.
	SendForModule(m topology.ModuleMessage) (ok bool)
	// Pin keeps this node, as a replica, from taking over and from migrating to another primary, until it ends.
	Pin()
	// Report describes the state of the node.
	Report() Report
}

// Libraries is the host of loaded modules, as the cluster uses it. The static server has none.
type Libraries interface {
	// Receive takes another node's message, whose payload it must not keep. It may be called while a command has yielded.
	Receive(m topology.ModuleMessage)
	// MayMoveSlots returns the error for a client if a module cannot take part in an atomic migration.
	MayMoveSlots() error
}

// Report answers questions about the cluster that a topology.View does not.
type Report interface {
	// Info is the text of CLUSTER INFO.
	Info() string
	// Describe is a node's line of CLUSTER NODES, as a kind of client is to see it. An empty id means all nodes.
	Describe(id string, client topology.Client) string
	// View is the present topology.
	View() *topology.View
	// Standings has an entry for every member, those being met included.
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

// Faults are DEBUG's switches of the bus.
type Faults struct {
	DropType       int // of the messages that are dropped on arrival; -1 for none, -2 for all
	CloseOnDrop    bool
	NoRandomPing   bool
	NoReconnection bool
}
