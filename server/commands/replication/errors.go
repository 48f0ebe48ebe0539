package replication

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of this family.
const (
	errFailoverTimeout = resp.Error("ERR FAILOVER timeout must be greater than 0")
	errAddress         = resp.Error("ERR REPLCONF ip-address provided by replica instance is not a valid " +
		"address or host name")
	errNoFlag      = resp.Error("ERR value is out of range, value must between 0 and 1")
	errPrimaryPort = resp.Error("ERR Invalid master port")
	errFailingOver = resp.Error("ERR REPLICAOF not allowed while failing over.")
	errAsReplica   = resp.Error("ERR Command is not valid when client is a replica.")
	errPrimaryHost = resp.Error("ERR Invalid master host")

	errNoPsync = resp.Error("ERR unknown command 'PSYNC'")

	errReplicaOfInCluster = resp.Error("ERR REPLICAOF not allowed in cluster mode.")
	errFailoverInCluster  = resp.Error("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
)

func errUnknownNode(id string) resp.Error { return engine.Errorf("Unknown node %s", id) }

func errAddressLength(bytes int) resp.Error {
	return engine.Errorf("REPLCONF ip-address provided by replica instance is too long: %d bytes", bytes)
}

func errVersion(version []byte) resp.Error {
	return engine.Errorf("Unrecognized version format: %s", version)
}

func errReplconfOption(option []byte) resp.Error {
	return engine.Errorf("Unrecognized REPLCONF option: %s", option)
}

func errFilter(option []byte) resp.Error {
	return engine.Errorf("Unsupported rdb-filter-only option: %s", option)
}

func errRDBClient(id int64) resp.Error {
	return engine.Errorf("Unrecognized RDB client id %d", id)
}

func errOrder(why error) error { return resp.Error("ERR Invalid order of strict mode: " + why.Error()) }

const errBeats = resp.Error("ERR beats need a separate connection from a replica of this server's history")

const errLiveness = resp.Error("ERR liveness needs a connection of its own, and the server keeps only so many")
