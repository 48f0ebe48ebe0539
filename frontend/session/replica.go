package session

import (
	"time"

	"valkey/internal/clock"
	"valkey/protocol/archival"
)

// ReplicaState is a replica's progress in synchronizing with this server.
type ReplicaState uint8

// The states, in the order in which a full sync goes through them.
const (
	ReplicaNone        ReplicaState = iota // has sent REPLCONF, but does not replicate yet
	ReplicaWaitStart                       // waits for a snapshot to begin
	ReplicaWaitEnd                         // its snapshot is being made; the stream from that point on is kept for it
	ReplicaSendBulk                        // is being sent its snapshot file
	ReplicaOnline                          // follows the stream
	ReplicaTransmitted                     // wanted only the snapshot, and has it
	ReplicaLoads                           // gets the stream, but is in a dual-channel sync or a catch-up
)

var replicaStates = [...]string{
	"", "wait_bgsave", "wait_bgsave", "send_bulk", "online", "rdb_transmitted", "bg_transfer",
}

// String is the state's name in INFO.
func (s ReplicaState) String() string { return replicaStates[s] }

// Replica holds what a client has announced with REPLCONF, and its progress as a replica.
type Replica struct {
	State ReplicaState

	// Address is the announced address, or "" to use the connection's.
	Address string
	// Port is the announced port, or 0.
	Port int
	// NodeID is the announced cluster node id, or "".
	NodeID string
	// Version is the announced version, with one byte each for major, minor and patch, or 0.
	Version int

	// The capabilities of REPLCONF capa. EOF: a snapshot may end with a marker instead of announcing its length. PSync2:
	// the answer to PSYNC may carry a new replication id. DualChannel: the snapshot may use a separate connection.
	// NoChecksum: the snapshot needs no checksum if the connection has its own.
	EOF, PSync2, DualChannel, NoChecksum bool
	// LZ4 and Zstd are the codecs that the replica accepts for the snapshot and the stream.
	LZ4, Zstd bool
	// TakesUsers says that the replica supports replicate-acl. AwaitsUsers says that it was told that users will be sent.
	TakesUsers, AwaitsUsers bool
	// KnowsRoles says that the replica understands ACL roles in the replicated users.
	KnowsRoles bool
	// TakesReceipts says that the replica accepts receipts, records of which session requests have run, between the
	// commands of the stream.
	TakesReceipts bool
	// HasReceipts says that the replica holds receipts: records of which session requests have run. A full sync would
	// erase them.
	HasReceipts bool
	// CatchesUp says that the replica can resume from before the backlog, and calls its link down until it has caught up.
	CatchesUp bool
	// RewindRange is the capability by which the replica offers to resume before its offset, until its first PSYNC.
	RewindRange string
	// TakesStale says that the client accepts a snapshot from a replica whose link is down, if no stream is to follow it.
	TakesStale bool
	// ShortLeases says that the replica understands a strict mode heartbeat that asks for a lease of a specific length.
	ShortLeases bool
	// WatchesStream says that it understands one that tells how long the primary has waited for its acknowledgement.
	WatchesStream bool
	// TakesSlowCalls says that it understands one with a keep.SlowCall.
	TakesSlowCalls bool
	// Bus is where a node of a strict cluster listens for other nodes. It is zero for any other replica.
	Bus BusAddress
	// Archiver is nil unless the client is valkey-archive, which gets the stream but does not count as a replica.
	Archiver *Archiver

	// RDBOnly says that the client wants no stream after the snapshot.
	RDBOnly bool
	// RDBChannel marks the second connection of a dual-channel replica, which carries the snapshot.
	RDBChannel bool
	// NoData and NoFunctions exclude keys and functions, respectively, from the snapshot.
	NoData, NoFunctions bool
	// RDBClient is the id of this replica's RDBChannel client, or 0.
	RDBClient uint64
	// OldSync says that the replica used SYNC, not PSYNC, and sends no acknowledgements.
	OldSync bool
	// AckOffset is the offset that the replica has executed, and AckFileOffset the offset that its AOF has fsynced.
	AckOffset, AckFileOffset int64
	// AckMs is the time of the last acknowledgement.
	AckMs clock.Instant
	// Run is the replica's run id, if it is in strict mode.
	Run string
	// SyncOffset is the offset that the replica has acknowledged as a member of an in-sync set.
	SyncOffset int64
	// SyncLease is the length of the lease that the replica granted with that acknowledgement.
	SyncLease time.Duration

	// Stream is the replica's cursor in the replication stream, or nil before the stream is sent.
	Stream Stream
}

// Archiver is what valkey-archive has said of itself.
type Archiver struct {
	// Place identifies its folder or bucket, and ID its process.
	Place, ID uint64
	// Newest is the Unix time of the last second that can be restored, or 0 if it knows none.
	Newest int64
	// Verdict says whether that restore would work.
	Verdict archival.Verdict
}

// BusAddress is an address on the cluster bus.
type BusAddress struct {
	// IP is empty if it is the same as the connection's.
	IP   string
	Port int
}

// WouldIgnoreMap reports whether the replica is one of our servers, which sentinels could promote, but is not a node of
// a strict cluster. Once promoted, it would ignore the shard's slot map, and serve every key in the data.
func (r *Replica) WouldIgnoreMap() bool {
	return (r.TakesUsers || r.Run != "") && r.Bus.Port == 0 && !r.RDBOnly && !r.RDBChannel
}

// Stream is a replica's cursor in the shared replication stream. Its methods need the engine lock.
type Stream interface {
	// Behind returns the number of bytes not yet sent to the replica, and of the blocks that hold them.
	Behind() (bytes, blocks int)
	// Taken is how many bytes were sent.
	Taken() uint64
}

// IsReplica reports whether the client replicates from this server.
func (c *Client) IsReplica() bool { return c.Replica != nil && c.Replica.State != ReplicaNone }
