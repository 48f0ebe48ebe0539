package core

import (
	"fmt"

	"valkey/frontend/resp"
)

const (
	errSlotsOnReplica     = resp.Error("ERR Slots can only be assigned to a master.")
	errTakeoverLoading    = resp.Error("LOADING This replica cannot take over until it has loaded its data")
	errFlushSlotsWithKeys = resp.Error("ERR DB must be empty to perform CLUSTER FLUSHSLOTS.")
	errTargetIsReplica    = resp.Error("ERR Target node is not a master")
	errTargetIsMyself     = resp.Error("ERR Target node is myself")
	errReplicateMyself    = resp.Error("ERR Can't replicate myself")
	errReplicateReplica   = resp.Error("ERR I can only replicate a master, not a replica.")
	errReplicateNotEmpty  = resp.Error("ERR To set a master the node must be empty and without assigned slots.")
	errFailoverOfPrimary  = resp.Error("ERR You should send CLUSTER FAILOVER to a replica")
	errPrimaryUnknown     = resp.Error("ERR I'm a replica but my master is unknown to me")
	errPrimaryDown        = resp.Error("ERR Master is down or failed, please use CLUSTER FAILOVER FORCE")
	errForgetMyself       = resp.Error("ERR I tried hard but I can't forget myself...")
	errForgetPrimary      = resp.Error("ERR Can't forget my master!")
	errResetWithKeys      = resp.Error("ERR CLUSTER RESET can't be called with master nodes containing keys")
	errEpochNotZero       = resp.Error("ERR Node config epoch is already non-zero")
	errEpochNotAlone      = resp.Error(
		"ERR The user can assign a config epoch only when the node does not know any other node.")
)

// Error replies to the CLUSTER subcommands that a strict cluster does not allow.
const (
	errStrictFailover  = resp.Error("ERR Sentinels choose the primaries of a strict cluster: use SENTINEL FAILOVER")
	errStrictReplicate = resp.Error("ERR A server joins a shard of a strict cluster with REPLICAOF")
	errStrictReset     = resp.Error("ERR A node of a strict cluster cannot be reset: use the task shard remove")
	errStrictEpoch     = resp.Error("ERR Epochs decide nothing in a strict cluster, and cannot be set")
	errStrictSlots     = resp.Error("ERR The slots of a strict cluster move only with their keys: use the task " +
		"rebalance, or CLUSTER MIGRATESLOTS")
)

func errAddress(ip string, port int) error {
	return errorf("ERR Invalid node address specified: %s:%d", ip, port)
}

func errUnknownNode(id string) error { return errorf("ERR Unknown node %s", id) }
func errUnknownPeer(id string) error { return errorf("ERR I don't know about node %s", id) }
func errNotOwner(s int) error        { return errorf("ERR I'm not the owner of hash slot %d", s) }
func errAlreadyOwner(s int) error    { return errorf("ERR I'm already the owner of hash slot %d", s) }

func errSlotHasKeys(s int) error {
	return errorf("ERR Can't assign hashslot %d to a different node while I still hold keys for this hash slot.", s)
}

func errorf(format string, args ...any) error { return resp.Error(fmt.Sprintf(format, args...)) }
