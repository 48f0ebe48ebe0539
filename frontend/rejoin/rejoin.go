// Package rejoin tells from INFO how far a returning server has come. The tools and the sentinel's page share it, and
// it works with servers of all releases.
package rejoin

import (
	"fmt"
	"strconv"
)

// Stage is a step on a server's way back. Programs read its values.
type Stage string

// The stages, in their order. A server that can resume the stream skips those of a full sync.
const (
	Loading       Stage = "loading"
	AwaitingSync  Stage = "awaiting-sync"
	ReceivingSync Stage = "receiving-sync"
	LoadingSync   Stage = "loading-sync"
	CatchingUp    Stage = "catching-up"
)

// Progress is where a server stands. It is zero for one that is in no stage.
type Progress struct {
	Stage Stage `json:"stage"`
	// Bytes have been loaded or received. In the stage CatchingUp, they are still missing.
	Bytes int64 `json:"bytes"`
	// TotalBytes is 0 if it is unknown, as for a snapshot that is sent while it is made.
	TotalBytes int64 `json:"total-bytes"`
	// Text says the same in words that can follow the server's address.
	Text string `json:"text"`
}

// Info has the fields of a server's INFO.
type Info map[string]string

// number returns 0 for a field that is missing, malformed or negative.
func (i Info) number(name string) int64 {
	n, _ := strconv.ParseInt(i[name], 10, 64)
	return max(n, 0)
}

// Standing is what the primary says of a replica. It is zero for a server that the primary does not list.
type Standing struct {
	// State is from the replica's line in the primary's INFO.
	State string
	// Offset is the end of the primary's stream, and Acknowledged how far the replica has confirmed it.
	Offset, Acknowledged int64
	// Outside is set if there is an in-sync set, and it lacks the replica.
	Outside bool
}

// Of returns the progress of a server.
func Of(server Info, s Standing) Progress {
	loads, syncs := server["loading"] == "1" || server["async_loading"] == "1", server["master_sync_in_progress"] == "1"
	loaded, toLoad := server.number("loading_loaded_bytes"), server.number("loading_total_bytes")
	// Valkey counts a snapshot that it loads from the socket only as loaded.
	received := max(server.number("master_sync_read_bytes"), loaded)
	mayJoin := server.number("min_sync_replicas") > 0 && server.number("slave_priority") > 0
	switch linked := server["master_link_status"] == "up"; {
	case server["replica_catching_up"] == "1":
		return catchingUp(max(s.Offset-server.number("slave_repl_offset"), server.number("master_sync_left_bytes")))
	case loads && !syncs:
		return measured(Loading, "is loading its data", loaded, toLoad)
	case loads && toLoad > 0:
		return measured(LoadingSync, "is loading its data from a full sync", loaded, toLoad)
	case syncs && received > 0:
		return measured(ReceivingSync, "is receiving a full sync", received, server.number("master_sync_total_bytes"))
	case syncs, !linked && s.State == "wait_bgsave":
		return Progress{Stage: AwaitingSync, Text: "waits for a full sync"}
	case linked && s.Outside && mayJoin:
		// Either report may be the later one, and a new link has acknowledged nothing.
		return catchingUp(max(s.Offset-max(s.Acknowledged, server.number("slave_repl_offset")), 0))
	}
	return Progress{}
}

func catchingUp(behind int64) Progress {
	return Progress{Stage: CatchingUp, Bytes: behind, Text: "is catching up: " + size(behind) + " behind"}
}

func measured(stage Stage, doing string, bytes, totalBytes int64) Progress {
	amount := size(bytes) + " so far"
	if totalBytes > 0 {
		amount = fmt.Sprintf("%d%% of %s", 100*min(bytes, totalBytes)/totalBytes, size(totalBytes))
	}
	return Progress{Stage: stage, Bytes: bytes, TotalBytes: totalBytes, Text: doing + ": " + amount}
}

func size(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }
