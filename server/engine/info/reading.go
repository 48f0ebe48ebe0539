package info

import (
	"time"

	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// reading is the state that one report is made from.
type reading struct {
	*engine.Engine
	common report.Reading
	memory engine.MemoryReport
	saving engine.Persistence
	repl   engine.Replication
}

// field is one row of it: a report.Field.
type field struct {
	Name  string
	Value func(*reading) any
}

func constant(v any) func(*reading) any { return report.Constant[*reading](v) }

func read(e *engine.Engine) *reading { return complete(e, report.Read(&e.Front)) }

// complete adds what only a server with data has to a reading.
func complete(e *engine.Engine, common report.Reading) *reading {
	r := &reading{
		Engine: e, common: common, memory: e.MemoryReport(), saving: e.Storage.Persistence(),
		repl: e.Topology.Replication(),
	}
	x := &r.common.Extra
	x.Replicas = len(e.Followers)
	if v := e.ClusterView(); v != nil {
		x.ClusterLinks = 2 * (len(v.Nodes) - 1)
	}
	waits := e.WaitCounts()
	x.Blocked, x.BlockingKeys, x.KeysOnGone, x.Deadlines = waits.Clients, waits.Keys, waits.KeysOnGone, waits.Deadlines
	x.PausedReason, x.PausedActions, x.PausedMs = e.PauseInfo()
	x.ReplicationIn, x.ReplicationOut = e.Replicated()
	x.StalePercent, x.AboveLimit = e.Store.StalePercent(), aboveLimit(e)
	x.StaleElementsPercent = e.Store.StaleElementsPercent()
	x.LatestStallUs, x.Snapshots = r.saving.LatestStall, r.saving.Snapshots
	x.MigrationLinks = e.Migrator.MigrationLinks()
	x.Moved, x.Stayed = e.Store.Moves()
	x.OwnDeadlines = e.OwnDeadlines()
	x.ReadKeys, x.Readers = e.ReadCounts()
	return r
}

// aboveLimit is how long memory has been above maxmemory until now.
func aboveLimit(e *engine.Engine) time.Duration {
	if e.Stats.EvictionSinceNs == 0 {
		return 0
	}
	return e.Duration(e.Stats.EvictionSinceNs)
}
