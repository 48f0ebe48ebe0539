package strict

import (
	"errors"

	"valkey/frontend/resp"
)

// The errors with which a primary refuses a command that it cannot serve. The command has not been executed.
const (
	errNoSentinel = resp.Error("NOSYNCREPLICAS min-sync-replicas is set, but no sentinel that supports it has " +
		"contacted this server")
	errFewReplicas = resp.Error("NOSYNCREPLICAS Too few replicas that have min-sync-replicas set follow this server")
	errSmallSet    = resp.Error("NOSYNCREPLICAS The set of this server has fewer replicas than min-sync-replicas")
	errNoLease     = resp.Error("NOSYNCREPLICAS A replica in the set of this server does not answer")
	errNoDisk      = resp.Error("NOSYNCREPLICAS The disk of this server has not stored its in-sync set")
)

// errShardDown returns the form that a refusal takes in a strict cluster.
func errShardDown(why resp.Error) resp.Error { return "CLUSTERDOWN " + why }

var (
	errNoClock     = errors.New("strict mode needs CLOCK_BOOTTIME, which this system lacks")
	errClusterMode = errors.New("min-sync-replicas cannot be switched on or off in a running node of a cluster, since " +
		"it decides whether sentinels or the nodes choose the primaries")
)
