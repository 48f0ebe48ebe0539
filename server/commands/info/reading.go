package info

import (
	"time"

	"valkey/frontend/session/report"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

// reading is the server state from which one INFO reply is built. Each section fills in its part just before it is
// written.
type reading struct {
	*engine.Parts
	common  report.Reading
	memory  engine.MemoryReport
	scripts engine.ScriptUsage
	saving  engine.Persistence
	repl    engine.Replication

	// formerNames adds role_epoch, the name under which older sentinels read fencing_epoch. It is normally hidden, because
	// it would confuse scripts that run `INFO | grep role`.
	formerNames bool
	// forSentinel is set if the caller is a sentinel.
	forSentinel bool
}

// field is one INFO field. It is like report.Field, but computes its value from a [reading].
type field struct {
	Name  string
	Value func(*reading) any
}

func constant(v any) func(*reading) any { return report.Constant[*reading](v) }

func (r *reading) readMemory()      { r.memory, r.scripts = r.MemoryReport(), r.ScriptUsage() }
func (r *reading) readSaving()      { r.saving = r.Storage.Persistence() }
func (r *reading) readReplication() { r.repl = r.Topology.Replication() }

// readClients gathers the figures of the Clients section that only a data server has.
func (r *reading) readClients() {
	e, x := r.Parts, &r.common.Extra
	x.Replicas = len(e.Repl.Replicas())
	if v := routing.View(e); v != nil {
		x.ClusterLinks = 2 * (len(v.Nodes) - 1)
	}
	waits := e.Waiting.Counts()
	x.Blocked = waits.Clients
	x.BlockingKeys = waits.Keys
	x.KeysOnGone = waits.KeysOnGone
	x.Deadlines = waits.Deadlines
	x.PausedReason, x.PausedActions, x.PausedMs = e.Pauses.Info()
}

// readStatistics gathers the figures of the Stats section that only a data server has.
func (r *reading) readStatistics() {
	e, x := r.Parts, &r.common.Extra
	x.ReplicationIn, x.ReplicationOut = e.Replicated()
	x.StalePercent, x.AboveLimit = e.Store.StalePercent(), aboveLimit(e)
	x.StaleElementsPercent = e.Store.StaleElementsPercent()
	r.readSaving()
	x.LatestStallUs, x.Snapshots = r.saving.LatestStall, r.saving.Snapshots
	x.MigrationLinks = e.Migrator.MigrationLinks()
	moves := e.Store.Moves()
	x.Moved = moves.Moved
	x.Stayed = moves.Stayed
	x.KeysMoved = moves.KeysMoved
	x.KeysStayed = moves.KeysStayed
	x.CompactingMs = e.Compactor.RunningMs()
	x.OwnDeadlines = e.Expirer.LocalDeadlines()
	x.ReadKeys, x.Readers = e.Tracking.Counts()
}

// aboveLimit returns how long memory use has currently been above maxmemory, or 0 if it is not.
func aboveLimit(e *engine.Parts) time.Duration {
	if e.Stats.EvictionSinceNs == 0 {
		return 0
	}
	return e.Front.Duration(e.Stats.EvictionSinceNs)
}
