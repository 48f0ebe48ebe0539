package strict

import (
	"errors"

	"valkey/frontend/resp"
)

// Why a primary does not serve. Nothing was executed.
const (
	errNoSentinel = resp.Error("NOSYNCREPLICAS min-sync-replicas is set, but no sentinel that supports it has " +
		"contacted this server")
	errFewReplicas = resp.Error("NOSYNCREPLICAS Too few replicas that have min-sync-replicas set follow this server")
	errSmallSet    = resp.Error("NOSYNCREPLICAS The set of this server has fewer replicas than min-sync-replicas")
	errNoLease     = resp.Error("NOSYNCREPLICAS A replica in the set of this server does not answer")
)

var errNoClock = errors.New("strict mode needs CLOCK_BOOTTIME, which this system lacks")
