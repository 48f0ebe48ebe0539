package shard

import (
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Error replies that Valkey does not have.
const (
	errOnReplica    = resp.Error("READONLY Only the primary changes the slot map")
	errNotLeading   = resp.Error("TRYAGAIN This primary cannot write at the moment")
	errNoAnswer     = resp.Error("TRYAGAIN This server cannot answer for its shard at the moment")
	errNoRelay      = resp.Error("TRYAGAIN This replica cannot ask its primary at the moment")
	errMoving       = resp.Error("TRYAGAIN Some of the slots are moving")
	errHasMap       = resp.Error("ERR This server is a shard already")
	errNoMap        = resp.Error("ERR This server is not a shard yet")
	errHasKeys      = resp.Error("ERR A new shard must have no keys. SLOTMAP ADOPT keeps them, and begins a cluster")
	errNoAOF        = resp.Error("ERR A shard needs appendonly yes")
	errOtherCluster = resp.Error("ERR This server does not belong to that cluster")
	errHasBeenShard = resp.Error("ERR This server has lost its map, and knows other shards: use SLOTMAP CREATE")
)

func errReplicaUnready(cl *session.Client) resp.Error {
	return engine.Errorf("The replica %s:%d cannot follow a shard: it needs this release, cluster-enabled yes and "+
		"min-sync-replicas", engine.ReplicaAddress(cl), cl.Replica.Port)
}
