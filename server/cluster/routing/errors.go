package routing

import (
	"errors"
	"fmt"

	"valkey/frontend/resp"
	"valkey/server/engine"
)

// ErrNoCluster refuses a command that needs cluster mode.
const ErrNoCluster = resp.Error("ERR This instance has cluster support disabled")

// Error replies of cluster nodes.
const (
	errCrossSlot       = resp.Error("CROSSSLOT Keys in request don't hash to the same slot")
	errTryAgain        = resp.Error("TRYAGAIN Multiple keys request during rehashing of slot")
	errSlotUnserved    = resp.Error("CLUSTERDOWN Hash slot not served")
	errClusterDown     = resp.Error("CLUSTERDOWN The cluster is down")
	errClusterReadOnly = resp.Error("CLUSTERDOWN The cluster is down and only accepts read commands")
	errScriptNonLocal  = resp.Error("ERR Attempted to access a non local key in a cluster node")
	errScriptCrossSlot = resp.Error("ERR Script attempted to access keys that do not hash to the same slot")
)

// tryNextSeed ends the refusals of CLUSTER SLOTS. Matched by redis-py 4, which strips an error's code, and then goes on
// to its next startup node only if the rest has this word.
const tryNextSeed = " (CLUSTERDOWN)"

// Error replies that only the nodes of a strict cluster give.
const (
	errUnsettled   = resp.Error("CLUSTERDOWN This node does not know at the moment who serves its slots" + tryNextSeed)
	errNoAddresses = resp.Error("CLUSTERDOWN This node does not know yet where the others are: ask another node" +
		tryNextSeed)
	errNoData        = resp.Error("CLUSTERDOWN This replica has no copy of its primary's data yet")
	errMayBeReplaced = resp.Error("CLUSTERDOWN This primary may have been replaced: ask another node" + tryNextSeed)
)

// These errors concern only some of a shard's slots, so they use a code that no client library retries. When the first
// command of a pipeline gets CLUSTERDOWN or TRYAGAIN, go-redis also repeats the commands that succeeded.
const (
	errSlotPrepared  = resp.Error("SLOTDOWN The outcome of this slot's move is not known yet")
	errFlushPrepared = resp.Error("SLOTDOWN A slot move to this shard is being decided")
	errSlotUnowned   = resp.Error("SLOTDOWN No known shard owns this slot")
	errNoShardPort   = resp.Error("SLOTDOWN The front port has no open port for the shard of this slot: see its log")
	errPartOfCluster = resp.Error("SLOTDOWN The front port has no open port for one of the shards: see its log")
)

// errRedirection builds a MOVED or ASK error. An IPv6 address gets no brackets, since clients split at the last colon.
func errRedirection(word string, slot int, endpoint string, port int) resp.Error {
	return resp.Error(fmt.Sprintf("%s %d %s:%d", word, slot, endpoint, port))
}

// errScriptDown refuses a command of a script while the cluster is down.
func errScriptDown(name string) resp.Error {
	return engine.Errorf("Can not execute a command '%s' while the cluster is down", name)
}

// errScriptDownWrite refuses a script's write command while the cluster is down but still serves reads.
func errScriptDownWrite(name string) resp.Error {
	return engine.Errorf("Can not execute a write command '%s' while the cluster is down and readonly", name)
}

// ErrShardData aborts the loading of a strict cluster shard's data on a server that is not in a strict cluster.
var ErrShardData = errors.New("the data is that of a strict cluster's shard, which needs both cluster-enabled yes " +
	"and min-sync-replicas. The tasks backup and restore take it elsewhere")
