package engine

import (
	"valkey/frontend/session"
	"valkey/frontend/syncset"
	"valkey/internal/hosts"
)

// Replication is how replication stands at a moment, as far as only the shell knows.
type Replication struct {
	Primary *PrimaryLink  // nil on a primary
	Strict  *StrictStatus // nil in asynchronous mode

	Failover     string // no-failover, waiting-for-sync, failover-in-progress
	WaitingPSync int    // snapshots on a connection of their own whose replica has yet to ask for the stream
	SentBytes    uint64 // to replicas since the start
	ReadBytes    uint64 // from primaries since the start
	Discarded    int64  // bytes of histories that a copy has replaced which lacks them
	FileOffset   int64  // of the stream, up to which the append-only file holds it for good
}

// StrictStatus is how strict mode stands.
type StrictStatus struct {
	State, Set, Members string // the server's syncset.State; the number and the addresses of the last set in its data
	LeaseMs             int64  // what is left of the lease
	Committed           int64  // up to where every member has the stream
	Obstacle            string // why a primary does not serve; empty if it does
}

// Sync is what a client asks for with PSYNC or SYNC.
type Sync struct {
	Old         bool           // SYNC: no partial copies, no acknowledgements
	ID          string         // of the history that it has
	Offset      int64          // where it wants to go on, counted from 1
	WrongOffset error          // in place of that
	Failover    bool           // it asks this server to become the primary first
	Ended       syncset.Number // with Failover: the set that it has ended; zero for none
}

// FailoverOptions are FAILOVER's words. Without a host any replica will do.
type FailoverOptions struct {
	Host      string
	Port      int
	Force     bool
	TimeoutMs int64 // 0 for ever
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
