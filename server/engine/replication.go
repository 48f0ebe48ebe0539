package engine

import (
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
)

// Receipts holds the statistics of receipts: the records with which, in strict mode, a session kept by a front port
// continues on a new primary.
type Receipts struct {
	// Protected counts the live sessions that can survive a crash of the primary, because their writes get receipts.
	Protected int
	// Sessions counts the sessions for which the server holds receipts (records of which requests have run). Bytes is the
	// total size of those receipts.
	Sessions, Bytes int
	// Recovered and Unproven count the sessions that arrived from a lost server with unanswered requests. Recovered ones
	// continued; Unproven ones were closed, as the server could not tell which requests had run.
	Recovered, Unproven uint64
}

// Replication is the part of the current replication status that the surrounding server keeps, as opposed to the
// engine.
type Replication struct {
	// Primary is nil on a primary.
	Primary *PrimaryLink
	// Strict is nil in asynchronous mode.
	Strict *StrictStatus

	// Receipts holds the statistics of crash recovery for the sessions that front ports keep, in strict mode.
	Receipts Receipts

	// Stopping is true while the server waits for a successor before it shuts down.
	Stopping bool
	// Failover is "no-failover", "waiting-for-sync" or "failover-in-progress".
	Failover string
	// WaitingPSync counts the dual-channel syncs whose replica has yet to request the stream.
	WaitingPSync int
	// SentBytes counts what has been sent to replicas since the server started.
	SentBytes uint64
	// ReadBytes counts what has been read from primaries since the server started.
	ReadBytes uint64
	// Discarded counts the bytes of this server's replication history that were lost in full syncs from a primary that
	// lacked them.
	Discarded int64
	// FileOffset is the offset up to which the append-only file durably holds the stream.
	FileOffset int64
}

// StrictStatus is the status of strict mode.
type StrictStatus struct {
	// State is the server's syncset.State. Set is the number of the last in-sync set in the server's data, and Members
	// lists the addresses of that set, separated by commas, the primary's first.
	State, Set, Members string
	// LeaseMs is how much longer the primary's lease (its right to serve data) lasts.
	LeaseMs int64
	// Committed is the offset up to which every member of the in-sync set has the stream.
	Committed int64
	// Retained is how many bytes of the stream are kept for absent servers, beyond the backlog.
	Retained int64
	// Obstacle says why a primary does not serve. It is empty if the primary serves.
	Obstacle string
	Illness  outlook.Illness
	// Covered is set if the sentinels would make up for an illness of this server.
	Covered bool
}

// Sync is what a client asks for with PSYNC or SYNC.
type Sync struct {
	// Old is true for SYNC, which has neither partial resyncs nor acknowledgements.
	Old bool
	// ID is the replication id of the client's data.
	ID string
	// Offset is the first byte of the stream that the client wants, counted from 1.
	Offset int64
	// WrongOffset is the error for an offset that is not a number, or nil.
	WrongOffset error
	// Failover is true if the client asks this server to become the primary first.
	Failover bool
	// Ended is the number of the in-sync set that the client, the outgoing primary, has stopped leading for this failover.
	// It is zero if there is none.
	Ended syncset.Number
}

// FailoverOptions are the options of FAILOVER. An empty Host means any replica.
type FailoverOptions struct {
	Host  string
	Port  int
	Force bool
	// TimeoutMs is 0 for a failover that waits forever.
	TimeoutMs int64
}

// ReplicaAddress is the address of a replica as it announced it, or that of its connection.
func ReplicaAddress(c *session.Client) string {
	if c.Replica.Address != "" {
		return c.Replica.Address
	}
	if c.Link == nil {
		return ""
	}
	return hosts.Of(c.Link.Remote())
}
