package engine

import (
	"cmp"
	"math/rand/v2"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/audit"
	"valkey/server/engine/change"
	"valkey/server/engine/cmdstats"
	"valkey/server/engine/effects"
	"valkey/server/engine/hotkeys"
	"valkey/server/engine/keyspace"
	"valkey/server/engine/observe"
	"valkey/server/engine/reclaim"
	"valkey/server/engine/replicating"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/engine/watching"
	"valkey/server/repl"
	"valkey/store"
)

// Parts is the state of a server, without the means to run a command. Features keep a pointer to it, and the commands
// that administer the server reach it as Call.Server. New sets the pointers, and the engine lock guards what they point
// to. Each part knows only parts that are listed before it.
type Parts struct {
	// Front has the clients, the users, the subscriptions, the clock and the lock.
	Front  session.Front
	Config *configs.Config
	// Stats points to Front.Stats.
	Stats *session.Stats
	Store *store.Store
	// History is the replication stream with its backlog.
	History *repl.History
	Cmds    *Table
	// Modules are the built-in modules that are on.
	Modules []*Module
	Rand    *rand.Rand

	States    state.Register
	Observers observe.List
	Metrics   *cmdstats.Recorder
	Repl      *replicating.State
	Effects   *effects.Log
	Pauses    *waiting.Pauses
	Changes   *change.Gate
	Waiting   *waiting.Table
	Watches   *watching.Watches
	Tracking  *watching.Tracking
	Events    *watching.Events
	Monitors  *watching.Monitors
	HotKeys   *hotkeys.Tracker
	Keyspace  *keyspace.Keyspace
	Memory    *reclaim.Memory
	Expirer   *reclaim.Expirer
	Evictor   *reclaim.Evictor
	Compactor *reclaim.Compactor
	Vacator   *reclaim.Vacator

	// The interface fields from Process to Workers give access to the server process in which the engine runs.
	Process  Process
	Storage  Storage
	Topology Topology
	Replicas Replicas
	Migrator Migrator
	Debug    Debug
	// Workers is nil if all work is done under the engine lock.
	Workers Workers

	Switches Switches
	// FromRedis is true if the replication stream that this server applies comes from Redis.
	FromRedis bool
	// BareFlushes is true if the replication stream that this server applies comes from release 0.5.0 with the search
	// module loaded as RediSearch. A flush there also deletes the search dictionaries, without propagating that deletion.
	BareFlushes bool
	// Authorship tracks whether Redis or this server logged the command being replayed. It is set only while the
	// append-only file is replayed, and then overrides FromRedis and BareFlushes.
	Authorship Authorship

	audit *audit.Writes
	locks *waiting.KeyLocks
	// sampler picks key accesses for HOTKEYS under the exclusive lock. Each Reader has its own.
	sampler hotkeys.Sampler
	// scripts is nil until a script needs to run.
	scripts Scripts
	// features holds the state that features have registered, each as a role[T] with a different T; see Feature.
	features []any
	// replicated is Replication.ReadBytes and SentBytes as of the last reset of the statistics.
	replicated [2]uint64
	// caveatsDueMs holds the earliest time at which each Caveat (a warning of a difference from Redis) may be logged
	// again.
	caveatsDueMs map[Caveat]clock.Instant
}

// Switches are the settings that DEBUG changes for tests.
type Switches struct {
	// SkipChecksums accepts files and payloads whatever their checksum.
	SkipChecksums bool
	// CronPaused keeps ticks from doing background work.
	CronPaused bool
	// FreeScripts lets scripts call the commands that declare NoScript, except those of scripting itself.
	FreeScripts bool
	// NoSIMD makes HyperLogLog merges run without vector instructions.
	NoSIMD bool
	// ListLarge is the size in bytes at or above which a list element gets a node to itself. With 0, the node size
	// decides. A change takes effect with SetLimits.
	ListLarge int
}

// open builds the components of p. p.Front must already be open.
func (p *Parts) open(o Options) {
	front := &p.Front
	st := o.Store
	states := &p.States
	observers := &p.Observers
	p.Config = o.Config
	p.Stats = &front.Stats
	p.Store = st
	p.Cmds = o.Commands
	p.Modules = o.Modules
	p.Process = o.Process
	p.Storage = o.Storage
	p.Topology = o.Topology
	p.Replicas = o.Replicas
	p.Migrator = o.Migrator
	p.Debug = o.Debug
	p.Workers = o.Workers
	p.History = repl.New(repl.NewID(), o.Config.ReplBacklogSize)
	p.Rand = rand.New(rand.NewPCG(o.Seed, o.Seed^0x9e3779b97f4a7c15))
	states.Open()
	observers.Open(states)
	p.audit, p.locks = audit.New(st), waiting.NewKeyLocks(states)
	p.Metrics = cmdstats.New(front, o.Commands.Len())
	p.Repl = replicating.New(front, states)
	p.Effects = effects.New(effects.Options{
		Commands: front.Commands, Store: st, History: p.History, States: states, Observers: observers,
	})
	p.Pauses = waiting.NewPauses(&front.Clock, states)
	p.Changes = change.New(states, p.Pauses)
	headroom := cmp.Or[reclaim.Headroom](o.Headroom, reclaim.Boundless{})
	p.Memory = reclaim.NewMemory(front, st, p.History, observers, headroom)
	front.Budget = p.Memory
	p.Waiting = waiting.NewTable(waiting.Options{
		Front: front, Store: st, Pauses: p.Pauses, Locks: p.locks, Metrics: p.Metrics, Observers: observers, Audit: p.audit,
		Take: p.Memory.TakeAnyway,
	})
	p.Watches = watching.NewWatches(&front.Clock, st)
	p.Tracking = watching.NewTracking(front, st, states, p.audit)
	p.Events = watching.NewEvents(front, observers)
	p.Monitors = watching.NewMonitors(front, observers)
	p.HotKeys, p.sampler = hotkeys.New(&o.Config.Server, front.Monotonic), hotkeys.NewSampler(o.Seed)
	o.Config.OnChange(func() error { p.HotKeys.Reconfigure(); return nil },
		"hotkeys-top-k", "hotkeys-sampling-percentage", "hotkeys-window-seconds")
	p.Keyspace = keyspace.New(keyspace.Options{
		Front: front, Store: st, Audit: p.audit, Observers: observers, Effects: p.Effects, Waiting: p.Waiting,
		Watches: p.Watches, Tracking: p.Tracking, Events: p.Events, HotKeys: p.HotKeys, Changes: p.Changes,
	})
	reclaiming := reclaim.Options{
		Front: front, Store: st, States: states, Audit: p.audit, Changes: p.Changes, Keyspace: p.Keyspace,
		Effects: p.Effects, Events: p.Events, Metrics: p.Metrics,
	}
	p.Expirer, p.Evictor = reclaim.NewExpirer(reclaiming), reclaim.NewEvictor(reclaiming, p.Memory)
	p.Compactor = reclaim.NewCompactor(front, st)
	p.Vacator = reclaim.NewVacator(p.Evictor)
	observers.Add(observe.Observer{When: state.Always, Flushed: p.Expirer.Flushed})
}

// Now is the monotonic time of the current command or batch, for intervals and deadlines.
func (p *Parts) Now() clock.Instant { return p.Front.Now() }

// Wall is Now by the wall clock, for expiry times and timestamps.
func (p *Parts) Wall() clock.Wall { return p.Front.Wall() }

// Clustered reports whether the server presents itself to clients as a cluster node.
func (p *Parts) Clustered() bool { return p.Config.ClusterEnabled && !p.States.Any(state.Unsharded) }

// RoutesBySlot reports whether cl is redirected to the primary with MOVED. Other clients find the primary as they would
// without cluster mode.
func (p *Parts) RoutesBySlot(cl *session.Client) bool {
	return p.Clustered() && (cl.KnowsCluster || !p.States.Any(state.Adopted))
}

// SetLimits passes the configured size limits of the compact encodings to the store, after the configuration has
// changed.
func (p *Parts) SetLimits() {
	c := p.Config
	p.Store.SetLimits(store.Limits{
		Hash:          store.PackedLimits{Entries: int(c.HashMaxListpackEntries), Value: int(c.HashMaxListpackValue)},
		Set:           store.PackedLimits{Entries: int(c.SetMaxListpackEntries), Value: int(c.SetMaxListpackValue)},
		ZSet:          store.PackedLimits{Entries: int(c.ZsetMaxListpackEntries), Value: int(c.ZsetMaxListpackValue)},
		Intset:        int(c.SetMaxIntsetEntries),
		ListNode:      int(c.ListMaxListpackSize),
		ListDepth:     int(c.ListCompressDepth),
		ListLarge:     p.Switches.ListLarge,
		StreamBytes:   int(c.StreamNodeMaxBytes),
		StreamEntries: int(c.StreamNodeMaxEntries),
	})
}

// ResetStats implements CONFIG RESETSTAT. It does not reset the counts of ACL denials.
func (p *Parts) ResetStats() {
	p.Front.ResetStats()
	p.Storage.ResetStats()
	p.Metrics.Reset()
	p.Observers.StatsReset()
	p.Store.ResetReclaimed()
	p.Store.ResetMoves()
	r := p.Topology.Replication()
	p.replicated = [2]uint64{r.ReadBytes, r.SentBytes}
}

// Replicated is how many bytes came from primaries and went to replicas since the last reset of the statistics.
func (p *Parts) Replicated() (read, sent uint64) {
	r := p.Topology.Replication()
	return r.ReadBytes - p.replicated[0], r.SentBytes - p.replicated[1]
}

// LoadingError returns the LOADING error. Clients written for Redis may compare its whole text, so it names Redis under
// extended-redis-compatibility.
func (p *Parts) LoadingError() error {
	if p.Config.ExtendedRedisCompatibility {
		return errLoadingRedis
	}
	return errLoading
}
