package clustering

import (
	"valkey/frontend/resp"
	"valkey/server/cluster/slotjob"
	"valkey/server/engine"
)

// Error replies of the cluster commands.
const (
	errCountSlot    = resp.Error("ERR Invalid slot")
	errSlotOrCount  = resp.Error("ERR Invalid slot or number of keys")
	errMetric       = resp.Error("ERR Unrecognized sort metric for ORDERBY.")
	errStatsLimit   = resp.Error("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).")
	errStatsFilters = resp.Error("ERR Multiple filters of the same type are disallowed.")
	errCursor       = resp.Error("ERR Invalid cursor")
	errCursorSlot   = resp.Error("ERR Cursor slot mismatch with SLOT argument")

	errPortRange        = resp.Error("ERR Port number is out of range")
	errBusPortRange     = resp.Error("ERR Cluster bus port number is out of range")
	errNotPrimary       = resp.Error("ERR The specified node is not a master")
	errSetSlotOnReplica = resp.Error("ERR Please use SETSLOT only with masters.")
	errMissingTimeout   = resp.Error("ERR Missing timeout value")
	errSetSlotTimeout   = resp.Error("ERR timeout is not an integer or out of range")
	errSetSlotNegative  = resp.Error("ERR timeout is negative")
	errSetSlotAction    = resp.Error("ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP")

	errImportRuns = resp.Error("ERR Slot import in progress.")
	errExportRuns = resp.Error("ERR Slot export in progress.")

	// Errors that Valkey does not have.
	errEstablishInside = resp.Error("ERR CLUSTER SYNCSLOTS ESTABLISH needs a separate connection")
	errNotStrict       = resp.Error("ERR SLOTMAP needs cluster-enabled yes and min-sync-replicas")
	errClusterID       = resp.Error("ERR Invalid cluster ID: INFO shows it as shard_cluster on the other shards")
	errVersion         = resp.Error("ERR The version must be between 1 and 2^60")
)

func errStatsRange(first, last int) resp.Error {
	return engine.Errorf("Start slot number %d is greater than end slot number %d", first, last)
}

func errBasePort(port []byte) resp.Error {
	return engine.Errorf("Invalid base port specified: %s", port)
}
func errBusPort(port []byte) resp.Error       { return engine.Errorf("Invalid bus port specified: %s", port) }
func errSlotIs(n int, what string) resp.Error { return engine.Errorf("Slot %d %s", n, what) }
func errUnknownNode(id []byte) resp.Error     { return engine.Errorf("Unknown node %s", id) }
func errConfigEpoch(n int64) resp.Error {
	return engine.Errorf("Invalid config epoch specified: %d", n)
}

func errBackwardRange(first, last int) resp.Error {
	return engine.Errorf("start slot number %d is greater than end slot number %d", first, last)
}

func errSavingNodes(err error) resp.Error {
	return engine.Errorf("error saving the cluster node config: %v", err)
}

func errNotMigrating(w slotjob.Word) resp.Error {
	return engine.Errorf("CLUSTER SYNCSLOTS %s should only be used by slot migration clients", w)
}
