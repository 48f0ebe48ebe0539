package engine

import (
	"math/rand/v2"
	"sync"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/metrics"
	"valkey/server/repl"
	"valkey/store"
	"valkey/store/rdb"
)

// Engine executes commands against one store. All exported fields and methods are guarded by the lock of its Front: the
// engine lock.
type Engine struct {
	session.Front

	Store   *store.Store
	Cmds    *Table
	Modules []*Module // that are on

	Hosts // the process around it

	PerCommand []CommandStats // by Decl.ID
	Logs       [LogKinds]metrics.CommandLog
	Latency    metrics.LatencyMonitor
	Monitors   []*session.Client
	Rand       *rand.Rand

	// Scripts is nil where no script can run. ScriptBytes is what their texts take of the memory in use.
	Scripts     Scripts
	ScriptBytes int

	// Indexes is nil without the search module.
	Indexes *Indexes

	// Dirty counts changes of the data set since the last save: rdb_changes_since_last_save, and nothing else.
	Dirty int64
	// AOF takes what commands change, for the append-only file; nil while that is off.
	AOF EffectSink
	// Stream takes it for replicas, when there is a stream to add to; see streams. It is History but in tests.
	Stream EffectSink
	// History is the replication stream with its backlog.
	History *repl.History
	// Followers are the clients that copy this server, in the order in which they came.
	Followers []*session.Client
	// RoleEpoch is the latest epoch that came with REPLICAOF.
	RoleEpoch uint64
	// Barrier holds commands and replies back in strict mode.
	Barrier Barrier

	calls       *[callDepthMax]Call
	depth       int
	aside       aside
	idle        *sync.Cond // no command has yielded any more; see LockIdle
	watched     watchTable
	readers     readTable
	blocked     blockTable
	pause       pauseState
	moving      moving
	router      router
	slotStats   slotStats
	promotion   promotion
	loadGraceNs int64 // see GraceLoad; by Monotonic
	tasks       tasks
	evictable   evictState
	expiry      expireState
	own         ownDeadlines
	cron        cronState
	compaction  compaction
	debug       debugState
	pending     effects
	gates       Gate
	diskError   error // why GateDisk is set
	exporting   bool  // see SetExporting
	outOfMemory bool  // as the client's present command found it; see makeRoom
	limited     bool  // the system may refuse memory; see demand.go
	indexed     bool  // see SetIndexed
	stringMax   int   // see StringMax

	replayRefusal    error           // see RefuseValue
	diskWarningMs    int64           // when the log may be told again of a replica's disk that fails
	starvedWarningMs int64           // and of memory that the system refuses
	starved          *session.Client // see ClosedForMemory

	acksWanted bool      // see RequestAcks
	replicated [2]uint64 // bytes read and sent at the last reset of the statistics

	eventChannel []byte // of notify, kept for reuse
	dumper       rdb.Dumper
	payloads     rdb.PayloadReader

	ahead    store.Lookahead  // of Prepare, kept for reuse
	elements []store.Ahead    // likewise
	refs     []command.KeyRef // and of fetchKeys

	// Under invariants: the writes to the store that came through a door or are the engine's own, and the doors whose
	// change has had no end yet.
	settled    uint64
	openWrites int
	making     bool // a value is being made in the scratch database, from keys that are read meanwhile

	replySteps int // the size of the reply when Overflowing last checked it
}

// debugState is what DEBUG changed for tests.
type debugState struct {
	skipChecksums bool
	cronPaused    bool // DEBUG PAUSE-CRON
	scriptsFree   bool // DEBUG SET-DISABLE-DENY-SCRIPTS
	listLarge     int  // DEBUG QUICKLIST-PACKED-THRESHOLD
	noSIMD        bool // PFDEBUG SIMD OFF
}

// PauseCron stops the background work of every tick, or lets it go on.
func (e *Engine) PauseCron(on bool) {
	e.debug.cronPaused = on
	e.Debug.PauseSweep(on)
}

// CronPaused reports whether background work is stopped.
func (e *Engine) CronPaused() bool { return e.debug.cronPaused }

// SetSIMD lets HyperLogLogs be merged by the processor's vectors, or not.
func (e *Engine) SetSIMD(on bool) { e.debug.noSIMD = !on }

// SIMD reports whether they may be.
func (e *Engine) SIMD() bool { return !e.debug.noSIMD }

// SetSkipChecksums takes files and payloads whatever their checksum is, or not.
func (e *Engine) SetSkipChecksums(on bool) { e.debug.skipChecksums = on }

// SkipChecksums reports whether checksums of files and payloads are not looked at.
func (e *Engine) SkipChecksums() bool { return e.debug.skipChecksums }

// Options are what New needs.
type Options struct {
	Config   *configs.Config
	Store    *store.Store
	Commands *Table
	Modules  []*Module // whose commands and kinds the table and the store have
	Host     session.Host
	Hosts    Hosts
	Seed     uint64 // of the engine's random numbers
	// StringMax is the longest string that the machine can hold; 0 is stringMaxDefault.
	StringMax int
	// Monotonic reads a clock that never goes back, in nanoseconds; nil is that of the process. Tests bring their own.
	Monotonic func() int64
}

// New returns an engine with an empty registry of clients.
func New(o Options) *Engine {
	e := &Engine{
		Store: o.Store, Cmds: o.Commands, Hosts: o.Hosts,
		History:    repl.New(repl.NewID(), o.Config.ReplBacklogSize),
		PerCommand: make([]CommandStats, o.Commands.Len()),
		Rand:       rand.New(rand.NewPCG(o.Seed, o.Seed^0x9e3779b97f4a7c15)),
		calls:      new([callDepthMax]Call),
	}
	e.Stream, e.idle, e.Barrier.e = e.History, sync.NewCond(e), e
	e.Open(session.Options{
		Config: o.Config, Commands: &o.Commands.Catalog, Host: o.Host, Owner: e, Monotonic: o.Monotonic,
	})
	e.Modules, e.Listed = o.Modules, listModules(o.Modules, o.Config.Loadmodule)
	if e.stringMax = o.StringMax; e.stringMax == 0 {
		e.stringMax = stringMaxDefault
	}
	e.expiry.active, e.limited = true, o.Store.Limited()
	e.SetAging()
	e.SetLimits()
	for _, m := range o.Modules {
		if m.Indexes != nil {
			e.Indexes = m.Indexes(e)
		}
	}
	return e
}

// Begin starts a batch at a time. After a gap in which the process stood still, as under SIGSTOP, what was known of
// replicas is as old as that: min-replicas-to-write looks again before the first command runs.
func (e *Engine) Begin(now time.Time) {
	before := e.NowMs()
	e.Front.Begin(now)
	e.Store.SetClock(e.NowMs())
	if e.NowMs()-before >= gapMs {
		e.RefreshGoodReplicas()
	}
}

// Role is what HELLO tells: session.Owner.
func (e *Engine) Role() string {
	if e.gates&GateReplica != 0 {
		return "replica"
	}
	return "master"
}
