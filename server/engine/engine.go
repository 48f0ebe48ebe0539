package engine

import (
	"sync"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/observe"
	"valkey/server/engine/reclaim"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/store"
	"valkey/store/rdb"
)

// Engine runs commands against the server's state, which is in [Parts]. The engine lock guards all fields, and all
// methods need it unless they say otherwise.
type Engine struct {
	Parts

	calls *callStack
	// depth is the number of running calls, which are calls[:depth].
	depth     int
	suspended suspendedCall
	// idle is signalled when state.Busy is cleared.
	idle      *sync.Cond
	admission admission
	steppers  []Stepper
	closers   []func()
	// moduleAccess is nil in a server that cannot load modules.
	moduleAccess *ModuleAccess
	prefetch     prefetcher
	demand       estimator
	spareLoans   []*loan

	activity Activity
	// activities is nil until there is a Reader.
	activities atomic.Pointer[[]*Activity]

	// fromPrimary has the full names of the commands that AcceptFromPrimary has allowed in the primary's stream.
	fromPrimary []string
	promotion   promotion
	// loadGraceNs is the monotonic time until which commands wait for a load instead of being refused.
	loadGraceNs int64
	// replicaGraceNs is the monotonic time until which writes wait for replicas instead of being refused.
	replicaGraceNs int64
	// stringMax is Options.StringMax or its default, in bytes. It is never 0.
	stringMax int
	// sampledMs is the time at which the rates of INFO were last sampled.
	sampledMs clock.Instant
	// run is the method value of rerun, made once so that passing it does not allocate.
	run waiting.Run

	// replayRefusal carries an error from Call.RefuseValue or Call.CheckDB to Replay, which clears it.
	replayRefusal error
	// starved is the last client that Call.Starved has closed, or nil.
	starved  *session.Client
	shortage shortage
	// starvedWarningMs is the earliest time for the next log warning that the system refuses memory.
	starvedWarningMs clock.Instant
	// diskWarningMs is the earliest time for the next log warning that this replica's disk is failing.
	diskWarningMs clock.Instant

	// openWrites counts the write handles that have changed the store and not yet ended the change. Only builds with the
	// tag invariants count them.
	openWrites int
	// making is true while Call.Scratch fills a value, which changes the store without a Write.
	making bool

	// completion, dumper and payloads are scratch space, which each command may overwrite.
	completion observe.Completion
	dumper     rdb.Dumper
	payloads   rdb.PayloadReader
	// replySteps is the size of the reply when Call.Overflowing last checked it, in steps of 64 KiB.
	replySteps int
}

// Options are what New needs.
type Options struct {
	Config   *configs.Config
	Store    *store.Store
	Commands *Table
	// Modules are the built-in modules that are on. Commands and Store must already have their commands and kinds.
	Modules []*Module
	Seed    uint64

	Host     session.Host
	Process  Process
	Storage  Storage
	Topology Topology
	Replicas Replicas
	Migrator Migrator
	Debug    Debug
	// Workers may be nil. All work is then done under the engine lock.
	Workers Workers

	// Headroom tells how much memory the process has left for scripts, queries and replies; nil means no limit.
	Headroom reclaim.Headroom
	// StringMax is the length in bytes of the longest string that the machine can hold; 0 means stringMaxDefault.
	StringMax int
	// Monotonic reads a monotonic clock, in nanoseconds; nil means the process's clock.
	Monotonic func() int64
}

// New returns an engine without clients.
func New(o Options) *Engine {
	e := &Engine{stringMax: o.StringMax}
	if e.stringMax == 0 {
		e.stringMax = stringMaxDefault
	}
	e.Front.Open(session.Options{
		Config: o.Config, Commands: &o.Commands.Catalog, Host: o.Host, Owner: e, Monotonic: o.Monotonic,
	})
	e.Front.Listed = listModules(o.Modules, o.Config.Loadmodule)
	e.Front.Generation = func() uint64 { return e.History.Generation() }
	e.Front.ReplySpace = func(cl *session.Client) resp.Space { return replySpace{e, cl} }
	e.open(o)
	e.calls = e.newStack()
	e.idle = sync.NewCond(e)
	e.run = e.rerun
	e.prefetch.store, e.demand.store = o.Store, o.Store
	e.admission.add(builtinChecks()...)
	e.States.Set(state.MemoryLimited, o.Store.Limited())
	e.Evictor.SetAging()
	e.SetLimits()
	for _, m := range o.Modules {
		if m.Attach != nil {
			m.Attach(e)
		}
	}
	return e
}

// Lock takes the engine lock.
func (e *Engine) Lock() { e.Front.Lock() }

// Unlock releases the engine lock.
func (e *Engine) Unlock() { e.Front.Unlock() }

// Begin starts a batch at the time now. After a gap in which the process was not running, as under SIGSTOP, the
// replicas may be gone, so min-replicas-to-write is checked again before the first command runs.
func (e *Engine) Begin(now clock.Reading) {
	before := e.Now()
	e.Front.Begin(now)
	e.Store.SetClock(e.Front.Clocks())
	if e.Now()-before >= gapMs {
		e.Repl.RefreshGoodReplicas()
	}
}

// SetState sets or clears the state flags in g. It is for the flags that the server around the engine controls: loading
// and the replication role.
func (e *Engine) SetState(g state.Set, on bool) {
	e.States.Set(g, on)
	if g&(state.Loading|state.AsyncLoading) != 0 {
		e.Expirer.ForgetLocal()
	}
}

// LoadGrace is how long clients wait for data before they get LOADING. Valkey serves no client during the first 2 MB of
// a load, so applications with little data never see that error.
const LoadGrace = 50 * time.Millisecond

// GraceLoad makes commands wait for the load instead of failing with LOADING, for the next LoadGrace.
func (e *Engine) GraceLoad() { e.loadGraceNs = e.Front.Monotonic() + int64(LoadGrace) }

// ReplicaGrace is how long a new primary's writers wait for its replicas before they get NOREPLICAS. It is below the
// read timeouts that client libraries have by default.
const ReplicaGrace = 2 * time.Second

// GraceReplicas makes writes wait for replicas instead of failing with NOREPLICAS, for the next ReplicaGrace.
func (e *Engine) GraceReplicas() { e.replicaGraceNs = e.Front.Monotonic() + int64(ReplicaGrace) }
