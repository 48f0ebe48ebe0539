//go:build cgo

package modhost

import (
	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine/change"
	"valkey/server/engine/state"
)

// contextFlags are the result of GetContextFlags.
type contextFlags int

const (
	flagLua contextFlags = 1 << iota
	flagMulti
	flagPrimary
	flagReplica
	flagReadOnly
	flagCluster
	flagAOF
	flagRDB
	flagMaxmemory
	flagEvicts
	flagOutOfMemory
	flagLowMemory
	flagReplicated
	flagLoading
	flagStale
	flagConnecting
	flagTransferring
	flagOnline
	flagSaving
	flagMultiDirty
	_ // This bit says that the code runs in a forked child, which it never does here.
	flagDenyBlocking
	flagRESP3
	flagAsyncLoading
	flagStarting
	flagImporting
	flagExporting
	flagEnd
)

// lowMemoryRatio is the share of maxmemory above which a module is warned.
const lowMemoryRatio = 0.75

func (f contextFlags) when(condition bool) contextFlags {
	if condition {
		return f
	}
	return 0
}

func apiGetContextFlagsAll() int { return int(flagEnd - 1) }

func apiGetContextFlags(ctx *Context) int {
	e := host.engine
	cfg, disk := e.Config, e.Storage.Persistence()
	flags := flagLua.when(host.access.InLua()) | flagMulti.when(host.access.InExec()) |
		flagCluster.when(host.engine.Clustered()) | flagAOF.when(cfg.Appendonly) | flagRDB.when(len(cfg.Save) > 0) |
		flagLoading.when(e.States.Any(state.Loading)) | flagAsyncLoading.when(e.States.Any(state.AsyncLoading)) |
		flagSaving.when(disk.SaveRunning || disk.AOF.RewriteRunning) | memoryFlags() | roleFlags()
	if ctx != nil {
		flags |= clientFlags(ctx.client)
		flags |= flagStarting.when(ctx.module != nil && ctx.module.loading && ctx.module.source.Place != configs.SourceLine{})
	}
	return int(flags)
}

func clientFlags(cl *session.Client) contextFlags {
	return flagDenyBlocking.when(cl.DenyBlocking) | flagRESP3.when(cl.W.Proto == 3) |
		flagReplicated.when(cl.Replays && !replaysAOF(cl)) |
		flagImporting.when(cl.SlotLink == session.SlotImport) | flagExporting.when(cl.SlotLink == session.SlotExport) |
		flagMultiDirty.when(cl.DirtyCAS || cl.Multi != nil && cl.Multi.Dirty)
}

// replaysAOF reports whether a client applies the append-only file, or calls commands for one that does.
func replaysAOF(cl *session.Client) bool { return cl.Replays && host.engine.States.Any(state.Loading) }

func memoryFlags() contextFlags {
	e, ratio := host.engine, memoryRatio()
	limited := e.Config.Maxmemory > 0 && !(e.States.Any(state.Replica) && e.Config.ReplicaIgnoreMaxmemory)
	return flagMaxmemory.when(limited) | flagEvicts.when(limited && e.Config.MaxmemoryPolicy != configs.PolicyNoEviction) |
		flagOutOfMemory.when(ratio > 1) | flagLowMemory.when(ratio > lowMemoryRatio)
}

func roleFlags() contextFlags {
	e := host.engine
	if !e.States.Any(state.Replica) {
		return flagPrimary
	}
	flags := flagReplica | flagReadOnly.when(e.Config.ReplicaReadOnly)
	switch link := e.Topology.Replication().Primary; {
	case link != nil && link.Up:
		return flags | flagOnline
	case link != nil && link.Syncing:
		return flags | flagStale | flagTransferring
	}
	return flags | flagStale | flagConnecting
}

// memoryRatio is the used share of maxmemory, or 0 without that limit.
func memoryRatio() float64 {
	e := host.engine
	if e.Config.Maxmemory == 0 {
		return 0
	}
	used := e.Memory.Used()
	return float64(used-min(used, e.Memory.NotEvictable())) / float64(e.Config.Maxmemory)
}

func apiGetUsedMemoryRatio() float32 { return float32(memoryRatio()) }

func apiAvoidReplicaTraffic() bool { return !host.engine.Changes.Allows(change.Unadmitted) }
