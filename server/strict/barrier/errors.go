package barrier

import "valkey/frontend/resp"

// Wire errors of strict mode.
const (
	ErrNoSet    = resp.Error("NOSYNCREPLICAS The sentinels have given this server no set to lead")
	errDiverged = resp.Error("READONLY This former primary serves no data until it has synchronized again")
	errMisled   = resp.Error("READONLY This server is not the primary. To read it as a replica, send READONLY first")
)
