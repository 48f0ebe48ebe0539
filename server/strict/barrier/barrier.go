// Package barrier is the part of strict mode that commands meet. On a primary it keeps commands on data from running
// without a set and a lease (checks.go), holds each reply until the stream is committed up to the reply's mark
// (holds.go), and slows writers to the pace of the members (throttle.go).
//
// A reply's mark is the end of the command's effects, or of the last effect on anything that the command has read. What
// a command reads follows from its declaration, and what is uncommitted from the effects (dirty.go), so no handler
// knows about the barrier. Package strict says what is committed, and whether the server may serve.
package barrier

import (
	"math"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Barrier is the barrier of one server. The engine lock guards it.
type Barrier struct {
	server  *engine.Parts
	reaches []reach // by Decl.ID

	// The barrier's states.
	enabled    state.Set // the server is a primary in strict mode
	notServing state.Set // it lacks a set or the lease; implies enabled
	throttled  state.Set // its members are behind its writers
	marking    state.Set // running is not empty
	graced     state.Set // it refuses, but new clients wait

	access   Access // meaningful while enabled
	former   former
	grace    grace
	throttle throttle

	dirty      dirtyKeys
	committed  int64             // every member has the stream up to this offset
	running    []runningCommand  // at most one for each client
	holding    []*session.Client // clients with holds that may still be released
	releaseDue bool              // committed has grown, or a hold lacks its mark, since the last Release

	refs []command.KeyRef // scratch space
}

// Access is what a primary in strict mode may do.
type Access struct {
	HasSet  bool  // it may add to the stream
	Serves  bool  // it has the lease as well
	Refusal error // answers commands on data while it does not serve; with nil they wait
	// Fenced says that the server refuses, and may have been replaced. Most client libraries ask a sentinel again only
	// when their connection ends, so a refusal ends it.
	Fenced bool
}

// former is what a replica in strict mode remembers of having been the primary, or of having been announced as the
// primary. Clients may still take it for the primary, and its data may be stale or uncommitted.
type former struct {
	lastID   uint64 // clients up to this id connected in that time; anyClient while it lasts
	exemptID uint64 // the client that sent REPLICAOF, which knows the new role
	diverged bool   // the replica has not caught up with its successor yet
}

const anyClient = math.MaxUint64

// misleads reports whether a client may have connected to reach a primary.
func (f *former) misleads(cl *session.Client) bool {
	return cl.ID <= f.lastID && cl.ID != f.exemptID && !cl.ReadOnly
}

// Attach adds a disabled barrier to an engine.
func Attach(e *engine.Engine) *Barrier {
	b := &Barrier{
		server: &e.Parts, reaches: make([]reach, e.Cmds.Len()),
		enabled: e.States.New(), notServing: e.States.New(), throttled: e.States.New(), marking: e.States.New(),
		graced: e.States.New(),
	}
	for id := range b.reaches {
		b.reaches[id] = reachOf(e.Cmds.Decl(id))
	}
	b.throttle.line = e.Waiting.NewLine()
	engine.Register[*Barrier](e, b)
	for _, check := range []engine.Check{
		{Name: "former primary", Stage: engine.StageDelay, When: state.Replica, Parallel: b.misleadsNobody,
			Client: b.formerPrimary},
		{Name: "lease", Stage: engine.StageDelay, When: b.notServing, Client: b.awaitLease},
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

// Enable makes the server a primary in strict mode, or changes what the primary may do.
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

// refuseBlocked ends the waits for data and for replicas, which a server that refuses commands cannot fulfil. One that
// may have been replaced also closes subscribers and caches, which would learn of that in no other way.
func (b *Barrier) refuseBlocked() {
	fenced := b.access.Fenced
	for cl := range b.server.Front.Clients.All {
		if cl.Covered() {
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

// Refuses reports whether the primary refuses commands on data. Those of a session with receipts wait instead, as long
// as it has its cover.
func (b *Barrier) Refuses() bool { return b.on() && b.access.Refusal != nil }

// Reconsider extends the refusal to the sessions that have lost their cover.
func (b *Barrier) Reconsider() {
	b.server.Pauses.Recheck()
	b.refuseBlocked()
}

func (b *Barrier) allow(a Access) {
	b.access = a
	b.server.States.Set(state.StreamBlocked, !a.HasSet)
	b.server.States.Set(b.notServing, !a.Serves)
	b.server.Pauses.Recheck()
}

// Disable ends strict mode. Held replies are sent, as asynchronous mode would have done long ago.
func (b *Barrier) Disable() {
	b.Commit(markPending)
	b.releaseCommitted()
	b.reset()
	b.former = former{}
}

// Demote ends the role of a primary in strict mode. What is not committed by now has an unknown outcome.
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

// Named says whether sentinels may be sending clients to this replica as the primary. If so, its current clients count
// as misled too.
func (b *Barrier) Named(named bool) {
	if named {
		b.former.lastID = anyClient
	} else if b.former.lastID == anyClient {
		b.former.lastID = b.server.Front.Clients.LastID()
	}
}

// Misleads reports whether a client of this replica may have connected to reach the primary.
func (b *Barrier) Misleads(cl *session.Client) bool { return b.former.misleads(cl) }

// CaughtUp says that a replica's data is now its primary's.
func (b *Barrier) CaughtUp() { b.former.diverged = false }

// Serves reports whether commands on data are admitted.
func (b *Barrier) Serves() bool { return !b.server.States.Any(b.notServing) }

// Serving is Serves for a barrier that is enabled.
func (b *Barrier) Serving() bool { return b.on() && b.Serves() }
