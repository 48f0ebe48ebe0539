// Package wire encodes and decodes the messages of Valkey's cluster bus, version 1. All integers are big-endian.
//
// Start reading at message.go.
package wire

import "valkey/server/cluster/topology"

// Type says what a message is for.
type Type uint16

// The types of messages.
const (
	Ping Type = iota
	Pong
	Meet
	Fail
	Publish
	AuthRequest
	AuthAck
	Update
	ManualStart
	Module
	PublishShard
	AuthNack
	Types // the number of known types
)

var typeNames = [Types]string{
	"ping", "pong", "meet", "fail", "publish", "auth-req", "auth-ack", "update", "mfstart", "module", "publishshard",
	"auth-nack",
}

// String is the type's name in CLUSTER INFO.
func (t Type) String() string {
	if t >= Types {
		return "unknown"
	}
	return typeNames[t]
}

// Gossips reports whether messages of the type carry gossip and extensions.
func (t Type) Gossips() bool { return t <= Meet }

// Flags describe a node.
type Flags uint16

// The flags of a node.
const (
	Primary Flags = 1 << iota
	Replica
	Suspected // PFAIL: this node alone finds it unreachable.
	Failed    // FAIL: a majority of the primaries finds it unreachable.
	Myself
	Handshake
	NoAddress
	Meeting     // The node is to be greeted with MEET instead of PING.
	HadReplicas // The node has had replicas, so others may migrate to it when it has none.
	NoFailover
	ReadsExtensions
	ReadsLightPublish
	ReadsRepeatedMeet // This bit also means that the node reads header-less module messages.
	PrimaryFailed     // The node is a replica that has seen its primary fail.
	ReadsNack         // The node reads AuthNack and the priority extension of Valkey 9.2.
)

// Has reports whether any of the flags g is set.
func (f Flags) Has(g Flags) bool { return f&g != 0 }

// Set sets or clears the flags g.
func (f *Flags) Set(g Flags, on bool) {
	*f &^= g
	if on {
		*f |= g
	}
}

// Hints are flags that apply to one message, rather than to a node.
type Hints uint8

// The hints of a message.
const (
	Paused     Hints = 1 << iota // The sender has paused writes for a manual failover.
	ForceAck                     // The receiver is to vote even if the sender's primary has not failed.
	Extensible                   // The sender reads extensions.
)

// Marks are header flags that only this server understands. They fill the header's last byte, which Valkey sets to zero
// and does not read. That byte is the last of three for hints, which Valkey fills from the first. The highest bit must
// stay clear: earlier releases take it as permission to fail the sender over as soon as it crashes, even if its
// replicas lag.
type Marks uint8

// The header flags that only this server understands; see [Marks].
const (
	// The sender takes part in early elections, which replace a crashed primary before the node timeout.
	ElectsEarly Marks = 0x40 >> iota
	InSync            // The receiver is the sender's replica, and keeps up with its replication stream.
	Early             // The vote request is for an election before the node timeout.
	// The sender is a primary that has taken no write since it started. On ManualStart, the request is valid only if the
	// receiver is such a primary.
	Unwritten
	Unsynced // The sender is a replica that has not compared its data with its primary's yet.
	// Vouched on a vote request says that the candidate has had no replication link since it started. On a vote, it says
	// that the voter has not seen the primary keep running while the candidate was down.
	Vouched
)

// Has reports whether any of the flags in g is set.
func (m Marks) Has(g Marks) bool { return m&g != 0 }

// Set sets or clears the flags in g.
func (m *Marks) Set(g Marks, on bool) {
	*m &^= g
	if on {
		*m |= g
	}
}

// Address is where a node listens.
type Address struct {
	// IP is empty in a header unless the sender announces an address.
	IP string
	// Port is the client port with TLS if the bus uses TLS, or else the plain one.
	Port int
	// OtherPort is the other client port: plain if Port has TLS, and the reverse.
	OtherPort int
	BusPort   int
}

// Header is what every full message says about its sender. A replica gives its primary's ConfigEpoch and Slots.
type Header struct {
	Sender string
	// Primary is the ID of the sender's primary. It is empty if the sender is a primary.
	Primary string
	Address
	CurrentEpoch, ConfigEpoch uint64
	Offset                    int64
	Slots                     topology.Slots
	Flags                     Flags
	Hints                     Hints
	// Down is set if the sender sees the cluster state as fail.
	Down  bool
	Marks Marks
}

// Gossip is what the sender knows about a third node.
type Gossip struct {
	ID string
	Address
	// PingSentSec and PongReceivedSec are Unix times, or 0 for none.
	PingSentSec, PongReceivedSec uint32
	Flags                        Flags
}

// Ban tells the receiver to forget the node ID, and not to learn it again from gossip for LeftSec seconds.
type Ban struct {
	ID      string
	LeftSec uint64
}

// Extensions are what the sender says about itself beyond the header. An empty value is not sent.
type Extensions struct {
	Hostname, Name, ClientIPv4, ClientIPv6, Zone string
	ClientPort, ClientTLSPort                    int
	Bans                                         []Ban
	ShardID                                      string
	// Priority breaks ties between replicas with equal offsets: the lowest is elected.
	Priority uint32
}

// Claim is a primary's slots, with the epoch in which it claims them.
type Claim struct {
	Epoch uint64
	Slots topology.Slots
}

// Reason is why a vote is denied.
type Reason uint8

// The reasons for denying a vote.
const (
	NotSafe Reason = iota + 1
	OldEpoch
	AlreadyVoted
	IsPrimary
	UnknownPrimary
	PrimaryUp
	StaleClaim
)

// Passing reports whether the reason is transient, so that a request in a later epoch may get the vote.
func (r Reason) Passing() bool { return r == OldEpoch || r == AlreadyVoted || r == StaleClaim }

// Denial is a voter's refusal of a vote request.
type Denial struct {
	// Epoch is the epoch of the request.
	Epoch  uint64
	Reason Reason
}

// Message is one packet of the bus.
type Message struct {
	Type Type
	// Light is set for a short packet that has no Header, which Pub/Sub and module messages may use.
	Light bool
	Header

	// Gossip is set in Ping, Pong and Meet.
	Gossip []Gossip
	// Extensions may be set in Ping, Pong and Meet. It is nil for none.
	Extensions *Extensions

	// About is the ID of the node that a Fail or Update is about.
	About string
	// Claim is set in an Update message: the slots and epoch of the node About.
	Claim *Claim

	// Denial is the refusal of a vote, in an AuthNack message.
	Denial Denial

	// Channel and Payload are set in Publish and PublishShard. Module has only a Payload.
	Channel, Payload []byte

	// ModuleID identifies the module of a Module message, and is derived from its name.
	ModuleID uint64
	// ModuleType is the type of a Module message, as the module defines it.
	ModuleType uint8
}

// IDLength is the length of the ID of a node or shard.
const IDLength = 40

// IsID reports whether s can be the ID of a node or shard.
func IsID(s string) bool {
	for _, c := range []byte(s) {
		if (c < '0' || c > '9') && (c < 'a' || c > 'z') {
			return false
		}
	}
	return len(s) == IDLength
}

// The sizes of a packet's parts, in bytes.
const (
	PrefixLength = 14 // the bytes of a packet that Length needs to see

	lightLength     = 16
	headerLength    = 2256
	gossipLength    = 104
	ipLength        = 46
	reservedLength  = 30
	extensionHeader = 8
	denialPadding   = 7
)

const (
	signature = "RCmb"
	version   = 1
	lightBit  = 0x8000
)

// The types of extensions.
const (
	extHostname = iota
	extName
	extBan
	extShardID
	extClientIPv4
	extClientIPv6
	extClientPort
	extClientTLSPort
	extZone
	extPriority
)
