// Package barrier enforces strict mode on commands. On a primary it keeps commands on data from running without an
// in-sync set and a lease (checks.go), holds each reply until every in-sync replica has the writes that it depends on
// (holds.go), and slows writers to the pace of those replicas (throttle.go).
//
// The stream is committed up to the offset that all members of the in-sync set have. A reply's mark is the offset that
// must be committed before the reply is sent: the end of the command's own effects, or of the last effect on anything
// that it has read. A command's declaration tells what it reads, and the effects tell which keys are uncommitted
// (dirty.go), so no handler knows about the barrier. Package strict says what is committed, and whether the server may
// serve.
package barrier

import (
	"math"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/outlook"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Barrier enforces strict mode on one server: it stops commands on data without a lease, and holds replies until the
// in-sync replicas have the writes. The engine lock guards it.
type Barrier struct {
	server *engine.Parts
	// reaches caches how much of the data each command can read or change, indexed by Decl.ID.
	reaches []reach

	// The next six fields are the barrier's bits among the engine's states.

	// enabled is set while the server is a primary in strict mode.
	enabled state.Set
	// notServing is set while the primary lacks an in-sync set or the lease. It implies enabled.
	notServing state.Set
	// throttled is set while writers wait for the in-sync replicas to catch up.
	throttled state.Set
	// marking is set while a command whose reply may have to be held is in progress: while the field running is not empty.
	marking state.Set
	// graced is set while the primary refuses commands, except that those of newly connected clients wait; see [grace].
	graced state.Set
	// readOnly is set while access.ReadOnly is.
	readOnly state.Set

	// access is what the primary may do. It is meaningful only while enabled is set.
	access   Access
	former   former
	grace    grace
	throttle throttle
	// readOnlyMs is when access.ReadOnly was last set.
	readOnlyMs clock.Instant
	// refusingMs is when access.Refusal last ceased to be nil.
	refusingMs clock.Instant

	dirty dirtyKeys
	// committed is the offset up to which every member of the in-sync set has the stream.
	committed int64
	// running lists the commands in progress whose replies may have to be held, at most one per client.
	running []runningCommand
	// holding lists the clients with held replies that may still be released.
	holding []*session.Client
	// releaseDue is true if Release has work to do: since its last call, committed has grown, or a reply was held whose
	// offset is not known yet (markPending).
	releaseDue bool

	// hasUntracked makes the next TakeUntracked true, and delivered is PubSub.Delivered as of the last one.
	hasUntracked bool
	delivered    uint64
	// refs is scratch space for a command's keys.
	refs []command.KeyRef
}

// Access is what a primary in strict mode may do.
type Access struct {
	// HasSet is true if the primary leads an in-sync set, and so may append to the stream.
	HasSet bool
	// Serves is true if the primary has both an in-sync set and the lease, and so may run commands on data.
	Serves bool
	// Refusal is the error for commands on data while the primary does not serve. If it is nil, they wait.
	Refusal error
	// Fenced means that the primary refuses commands and may have been replaced. A refusal then also closes the
	// connection, since most client libraries ask a sentinel again only when they reconnect.
	Fenced bool

	Illness outlook.Illness
	// Covered means that a successor would take over if this primary fell ill.
	Covered bool
	// ReadOnly means that too few in-sync replicas could store a write.
	ReadOnly bool
}

// former is what a replica in strict mode remembers of having been the primary, or of having been announced as the
// primary. Clients may still take it for the primary, and its data may be stale or uncommitted.
type former struct {
	// lastID is the highest id among the clients that may have connected to reach the primary. It is anyClient while new
	// clients may still do so.
	lastID uint64
	// exemptID is the id of the client that sent REPLICAOF, which knows that this server is no longer the primary.
	exemptID uint64
	// diverged is true until this former primary has synchronized with its successor.
	diverged bool
}

const anyClient = math.MaxUint64

// misleads reports whether a client may have connected to reach a primary.
func (f *former) misleads(cl *session.Client) bool {
	return cl.ID <= f.lastID && cl.ID != f.exemptID && !cl.ReadOnly
}

// Attach adds a disabled barrier to an engine, and registers its checks and observers.
func Attach(e *engine.Engine) *Barrier {
	b := &Barrier{
		server: &e.Parts, reaches: make([]reach, e.Cmds.Len()),
		enabled: e.States.New(), notServing: e.States.New(), throttled: e.States.New(), marking: e.States.New(),
		graced: e.States.New(), readOnly: e.States.New(),
	}
	for id := range b.reaches {
		b.reaches[id] = reachOf(e.Cmds.Decl(id))
	}
	b.throttle.line = e.Waiting.NewLine()
	engine.Register[*Barrier](e, b)
	for _, check := range []engine.Check{
		{Name: "ill primary", Stage: engine.StageMemory, When: state.Disk | state.MemoryLimited,
			Parallel: engine.PassesReads, Client: b.awaitSuccessor, Retry: b.awaitSuccessor},
		{Name: "replicas' disks", Stage: engine.StageState, When: b.readOnly, Parallel: engine.PassesReads,
			Client: b.awaitDisks, Script: engine.FirstWrite(b.refuseUnstored)},
		{Name: "former primary", Stage: engine.StageDelay, When: state.Replica, Parallel: b.misleadsNobody,
			Client: b.formerPrimary},
		{Name: "lease", Stage: engine.StageDelay, When: b.notServing, Client: b.awaitLease, Retry: b.awaitLease},
		{Name: "write window", Stage: engine.StageDelay, When: b.throttled, Parallel: engine.PassesReads,
			Client: b.awaitWindow, Import: b.awaitWindow},
		{Name: "commit mark", Stage: engine.StageRun, When: b.enabled, Parallel: b.allCommitted,
			Client: b.mark, Retry: b.mark, Exec: b.mark, Script: b.mark, Module: b.mark},
	} {
		e.AddCheck(check)
	}
	e.Observers.Add(observe.Observer{
		When: b.enabled, Effect: b.noteEffect, Propagated: b.propagated, Unblocked: b.holdLate, Pushing: b.holdPush,
	})
	e.Observers.Add(observe.Observer{When: b.marking, Finished: b.holdReply})
	e.AddStepper(engine.Stepper{When: b.enabled | b.throttled, Step: b.pace})
	e.AddStepper(engine.Stepper{When: b.graced, Step: b.endGrace})
	return b
}

// Of returns the barrier of a server, or nil if it has no barrier.
func Of(server *engine.Parts) *Barrier { return engine.Feature[*Barrier](server) }

func (b *Barrier) on() bool { return b.server.States.Any(b.enabled) }

// Enable turns the barrier on for a primary in strict mode, or changes what the primary may do.
func (b *Barrier) Enable(a Access) {
	if b.on() && a == b.access {
		return
	}
	if !b.on() || !b.access.HasSet {
		b.throttle.window = newWindow(b.server.History.Offset())
	}
	b.followAccess(a)
	b.server.States.Set(b.enabled, true)
	b.allow(a)
	if a.Refusal != nil {
		b.refuseBlocked()
	}
}

// refuseBlocked unblocks the clients that wait for keys or for replicas, since a primary that refuses commands cannot
// satisfy them. A fenced primary also disconnects them, along with subscribers and caching clients, which have no other
// way to learn that it may have been replaced.
func (b *Barrier) refuseBlocked() {
	fenced := b.access.Fenced
	for cl := range b.server.Front.Clients.All {
		if cl.CrashProtected() {
			continue
		}
		waits := cl.Block != nil && (cl.Block.Kind == session.BlockKeys || cl.Block.Kind == session.BlockReplicas)
		if fenced && cl.OnlyWaits() {
			b.server.Waiting.Abandon(cl)
		} else if refused := waits && b.server.Waiting.Unblock(cl, b.access.Refusal); fenced && (refused || cl.Listens()) {
			b.server.Front.Dismiss(cl)
		}
	}
}

// Refuses reports whether the primary refuses commands on data. Even then, the commands of a session that can survive a
// failover (see package sessions) wait rather than fail.
func (b *Barrier) Refuses() bool { return b.on() && b.access.Refusal != nil }

// RefusesFor reports whether the primary has been refusing commands on data for at least ms.
func (b *Barrier) RefusesFor(ms int64) bool {
	return b.Refuses() && b.server.Front.Now().MsSince(b.refusingMs) >= ms
}

// Reconsider extends the primary's refusal of commands to the sessions that were allowed to wait because they could
// survive a failover, and no longer can.
func (b *Barrier) Reconsider() {
	b.server.Pauses.Recheck()
	b.refuseBlocked()
}

func (b *Barrier) allow(a Access) {
	if a.ReadOnly && !b.access.ReadOnly {
		b.readOnlyMs = b.server.Front.Now()
	}
	if a.Refusal != nil && b.access.Refusal == nil {
		b.refusingMs = b.server.Front.Now()
	}
	b.access = a
	b.server.States.Set(state.StreamBlocked, !a.HasSet)
	b.server.States.Set(b.notServing, !a.Serves)
	b.server.States.Set(state.Unleased, !a.Serves || a.Covered && a.Illness.StopsWrites())
	b.server.States.Set(b.readOnly, a.ReadOnly)
	b.server.Pauses.Recheck()
}

// Disable ends strict mode. All held replies are sent, since asynchronous mode would not have held them.
func (b *Barrier) Disable() {
	b.Commit(markPending)
	b.releaseCommitted()
	b.reset()
	b.former = former{}
}

// Demote is called when a primary in strict mode becomes a replica. Replies that are not yet committed become errors,
// since their outcome is unknown.
func (b *Barrier) Demote() {
	if !b.on() {
		return
	}
	for i := range b.running {
		b.running[i].mark = markLost
	}
	b.GiveUp()
	b.reset()
	front := &b.server.Front
	b.former = former{lastID: front.Clients.LastID(), diverged: true}
	if c := front.Current(); c != nil {
		b.former.exemptID = c.Client.ID
	}
}

func (b *Barrier) reset() {
	b.server.States.Set(b.enabled|b.graced, false)
	b.dirty, b.committed = dirtyKeys{}, 0
	b.allow(Access{HasSet: true, Serves: true})
}

// Named records whether sentinels may be naming this replica as the primary. If so, all its clients, including those
// already connected, count as having possibly connected to reach the primary.
func (b *Barrier) Named(named bool) {
	if named {
		b.former.lastID = anyClient
	} else if b.former.lastID == anyClient {
		b.former.lastID = b.server.Front.Clients.LastID()
	}
}

// Misleads reports whether a client of this replica may have connected to reach the primary.
func (b *Barrier) Misleads(cl *session.Client) bool { return b.former.misleads(cl) }

// CaughtUp records that this replica has synchronized with its primary, so that a former primary may serve reads again.
func (b *Barrier) CaughtUp() { b.former.diverged = false }

// Serves reports whether commands on data are admitted.
func (b *Barrier) Serves() bool { return !b.server.States.Any(b.notServing) }

// Serving reports whether the barrier is enabled and admits commands on data.
func (b *Barrier) Serving() bool { return b.on() && b.Serves() }
