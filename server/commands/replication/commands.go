package replication

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	Failover, PSync, ReplConf, ReplicaOf, ReplicaOfOld, Role, Sync, Wait, WaitAOF,
}
