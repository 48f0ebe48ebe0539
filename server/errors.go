package server

import "valkey/frontend/resp"

// Wire errors of FAILOVER.
const (
	errFailoverRuns      = resp.Error("ERR FAILOVER already in progress.")
	errFailoverOfReplica = resp.Error("ERR FAILOVER is not valid when server is a replica.")
	errFailoverAlone     = resp.Error("ERR FAILOVER requires connected replicas.")
	errFailoverForce     = resp.Error("ERR FAILOVER with force option requires both a timeout and target HOST and IP.")
	errFailoverTarget    = resp.Error("ERR FAILOVER target HOST and PORT is not a replica.")
	errFailoverOffline   = resp.Error("ERR FAILOVER target replica is not online.")
	errNoFailover        = resp.Error("ERR No failover in progress.")
)

// Wire errors of PSYNC.
const (
	// The server is about to become a replica.
	errFailingOver       = resp.Error("NOMASTERLINK Can't SYNC while failing over")
	errTakeoverOfPrimary = resp.Error("ERR PSYNC FAILOVER can't be sent to a master.")
	errTakeoverHistory   = resp.Error("ERR PSYNC FAILOVER replid must match my replid.")
)
