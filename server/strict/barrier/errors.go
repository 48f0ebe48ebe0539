package barrier

import "valkey/frontend/resp"

// Wire errors of strict mode.
const (
	errDiverged = resp.Error("READONLY This former primary serves no data until it has synchronized again")
	errMisled   = resp.Error("READONLY This server is not the primary. To read it as a replica, send READONLY first")
)

const errReplicasDisks = resp.Error("NOSYNCREPLICAS Too few replicas in the set of this server have working disks")
