// Package core implements the rules of one cluster node, as a state machine: events and the time go in, actions come
// out. It speaks Valkey's gossip protocol. See ../DESIGN.md.
//
// A member is any node that this node knows, and a voter is a primary with slots. A claim is a primary's statement that
// it owns some slots as of its config epoch. A greeting is a ping, pong or meet. A bid is a replica's attempt to be
// elected. Marks are header bits that only this server understands ([wire.Marks]).
//
// Start reading at step.go, then node.go.
package core

import (
	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// TickMs is how often a node expects a Tick.
const TickMs = 100

// Settings are the configuration directives that the rules use.
type Settings struct {
	// Endpoint is what the node announces. With an empty IP it learns its address from the nodes that reach it.
	Endpoint topology.Endpoint
	// Name is the human-readable node name.
	Name string

	NodeTimeoutMs int64
	// PingIntervalMs defaults to half the node timeout if it is 0.
	PingIntervalMs  int64
	ManualTimeoutMs int64
	BanMs           int64
	// ReplPingMs is how often a primary pings its replicas.
	ReplPingMs int64
	// ValidityFactor is cluster-replica-validity-factor. With 0, a replica may stand for election however old its data is.
	ValidityFactor   int64
	GossipPercent    int
	MigrationBarrier int
	// Priority breaks ties between replicas with equal offsets: the lowest is elected.
	Priority uint32

	// Strict is set in a strict cluster, where sentinels choose the primaries and the bus only reports roles and slots.
	Strict          bool
	AllowMigration  bool
	RequireCoverage bool
	NoFailover      bool
	// Pinned is set if a module forbids this node, as a replica, to take over or to migrate to another primary.
	Pinned bool
	// NoEmptyFailover keeps a replica without data from starting an automatic election.
	NoEmptyFailover bool
	BusTLS          bool
	ReplicateByTLS  bool
	// DetectCrashes enables early elections, which replace a crashed primary before the node timeout.
	DetectCrashes bool
	// AppendOnly is set if the AOF is on, so that a crashed server would restart with all its writes.
	AppendOnly bool
	LogPings   bool

	// NoRandomPing and NoReconnection are DEBUG switches, for tests.
	NoRandomPing, NoReconnection bool
}

// Now is the input to every step: the current time, and the state of the server and its replication.
type Now struct {
	Ms clock.Instant
	// Clocks converts between monotonic instants and the wall-clock times in gossip and reports.
	Clocks clock.Reading
	// Offset is the replication offset that a primary has written or a replica has executed; 0 for a replica without data.
	Offset int64
	// Following is set while the replication link to the primary is up.
	Following bool
	// PrimaryHeardMs is when the replication link last carried anything, or 0 for never.
	PrimaryHeardMs clock.Instant

	// Copying is set while a replica loads a full sync.
	Copying bool
	// CopyAccepted is set while a replica is receiving or loading a full sync that will replace its data.
	CopyAccepted bool
	// CopyRefusedMs is when a replica last refused a full sync, because the primary had lost data that the replica has. It
	// is 0 once the replica no longer keeps that data.
	CopyRefusedMs clock.Instant

	// Loading is set until the startup load has ended.
	Loading bool
	// Written is set once the data has changed since the startup load, other than by definitions from other shards.
	Written bool
	// Busy says that a script or a load is in the middle of changing the data. The offset is not final then, and Follow,
	// Promote, Flush and DropKeys wait.
	Busy bool

	// Acks are the offsets acknowledged by the replicas that receive this primary's stream.
	Acks []topology.Ack
	// Grants are the slots that this node, as the source of atomic migrations, has allowed their targets to take.
	Grants []topology.Grant
	// Deciding says that an atomic slot migration from or to this node can no longer be cancelled, and has not ended yet.
	Deciding bool

	// Shard is used only if Settings.Strict is set.
	Shard Shard
}

func (now *Now) msSince(t clock.Instant) int64 { return now.Ms.MsSince(t) }

func (now *Now) inMs(ms int64) clock.Instant { return now.Ms.AddMs(ms) }

// LinkID identifies a connection. The node numbers outbound links from 1 up, and the shell inbound links from -1 down.
type LinkID int64

// Event is something that has happened to the node.
type Event interface{ event() }

type (
	// Tick comes every TickMs.
	Tick struct{}
	// Poll reports only that the server's state ([Now]) has changed. The shell sends it on every change while
	// [Node.Hurried] is true, and also when the offset has advanced by AckBytes or a replica has disconnected.
	Poll struct{}
	// Configured brings new settings.
	Configured struct{ Settings Settings }
	// Loaded lists the slots that have keys, after the startup load or a promotion.
	Loaded struct{ WithKeys *topology.Slots }
	// Moved says that the bus does not listen on the address that the node has learned as its own.
	Moved struct{}
	// Accepted is a connection that another node has opened.
	Accepted struct {
		Link              LinkID
		LocalIP, RemoteIP string
	}
	// Connected says that a Dial has succeeded.
	Connected struct {
		Link     LinkID
		RemoteIP string
	}
	// Closed says that a connection has ended, or that a Dial has failed.
	Closed struct {
		Link LinkID
		// Refused is set if the dial was refused: the machine is up, but nothing listens on the port.
		Refused bool
	}
	// Received is a message, and the length of its packet.
	Received struct {
		Link    LinkID
		Message *wire.Message
		Bytes   int
		// Dropped is set if the message is malformed or filtered out by DEBUG. Only its type is read, for the statistics.
		Dropped bool
	}
	// Saved says that the Save with this Serial is durable.
	Saved struct{ Serial uint64 }
	// Published is a client's message for the subscribers of other nodes.
	Published struct {
		Channel, Payload []byte
		Shard            bool
		// Streamed is set if this shard's nodes get the message in the replication stream, so that the bus skips them.
		Streamed bool
	}
	// ModuleSent is a module's message for other nodes.
	ModuleSent topology.ModuleMessage
	// Severed asks the node to close its outbound link To the node ID, its inbound link From that node, or both. An empty
	// ID means all nodes.
	Severed struct {
		ID       string
		To, From bool
	}
)

func (Tick) event()       {}
func (Poll) event()       {}
func (Configured) event() {}
func (Loaded) event()     {}
func (Moved) event()      {}
func (Accepted) event()   {}
func (Connected) event()  {}
func (Closed) event()     {}
func (Received) event()   {}
func (Saved) event()      {}
func (Published) event()  {}
func (ModuleSent) event() {}
func (Severed) event()    {}

// Action is something that the shell has to do, in the order given.
type Action interface{ action() }

type (
	// Dial opens a connection to another node's bus port. The shell answers with Connected or Closed.
	Dial struct {
		Link LinkID
		Host string
		Port int
	}
	// Close ends a connection.
	Close struct{ Link LinkID }
	// Send queues a packet on a link, which may still be being dialed. Several Sends may share one Packet.
	Send struct {
		Link   LinkID
		Packet []byte
	}
	// Save replaces the nodes file, and is answered by Saved. A later Save supersedes all earlier ones.
	Save struct {
		Serial uint64
		Text   []byte
	}
	// Follow makes the server a replica of the primary at Host and Port.
	Follow struct {
		Host string
		Port int
		// Moved is set if the primary is the same node as before, at a new address. The replica then still refuses a full
		// sync that would lose its data.
		Moved bool
	}
	// Acknowledge makes a replica report its replication offset to its primary.
	Acknowledge struct{}
	// Promote makes the server a primary.
	Promote struct{}
	// Flush deletes all keys.
	Flush struct{}
	// Route hands the engine a new topology.
	Route struct{ View *topology.View }
	// DropKeys deletes the keys of slots that another shard has taken.
	DropKeys struct{ Slots *topology.Slots }
	// HoldWrites pauses or resumes clients' writes.
	HoldWrites struct{ On bool }
	// Deliver hands another node's message to the local subscribers.
	Deliver Published
	// DeliverToModule hands another node's message to a module.
	DeliverToModule topology.ModuleMessage
	// Dispute says that another shard of a strict cluster claims slots that this shard's map has.
	Dispute struct{ Shard string }
	// Note is a line for the log.
	Note struct {
		Level Level
		Text  string
	}
)

func (Dial) action()            {}
func (Close) action()           {}
func (Send) action()            {}
func (Save) action()            {}
func (Follow) action()          {}
func (Acknowledge) action()     {}
func (Promote) action()         {}
func (Flush) action()           {}
func (Route) action()           {}
func (DropKeys) action()        {}
func (HoldWrites) action()      {}
func (Deliver) action()         {}
func (DeliverToModule) action() {}
func (Dispute) action()         {}
func (Note) action()            {}

// Level is the log level of a Note.
type Level int

// The levels of a Note.
const (
	Debug Level = iota
	Verbose
	Notice
	Warning
)
