package sessions

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

const (
	// scriptBytesMax limits the total size of the cached scripts that are sent to the replicas.
	scriptBytesMax = 8 << 20
	// handOverWaitMs is how long a shutdown waits for front ports to take their sessions, whose clients may read slowly.
	handOverWaitMs = 10_000
)

// BeginFailover tells the replicas that one of them may get sessions soon, and gives them the cached scripts.
func (k *Keeper) BeginFailover() {
	e := k.engine
	e.States.Set(k.failingOver, true)
	if k.used {
		scripts := e.Scripts().Export(scriptBytesMax)
		e.Effects.Record(effects.ToReplicas, effects.AnyDB, replication.AnnounceSessions(scripts))
	}
}

// EndFailover must be called after BeginFailover, whatever the outcome.
func (k *Keeper) EndFailover() {
	k.engine.States.Set(k.failingOver, false)
	k.engine.Pauses.Recheck()
}

// awaitHandOver is the admission check during a FAILOVER. It delays a kept session's scripting commands, which could
// cache a script that the replicas lack, and all of its commands once the server has stepped down.
func awaitHandOver(c *engine.Call) engine.Verdict {
	if c.Client.Kept == nil || c.Server.States.Any(state.Busy) {
		return engine.Proceed()
	}
	waits := c.Server.States.Any(state.Replica) && c.Cmd.Name != "failover"
	for cmd := range c.Commands {
		waits = waits || cmd.Group == command.GroupScripting
	}
	if waits {
		return engine.Pause()
	}
	return engine.Proceed()
}

// HandOver gives all kept sessions back to their front ports, as the server has become a replica. Those that cannot
// move are closed.
func (k *Keeper) HandOver() {
	for cl := range k.engine.Front.Clients.All {
		if cl.Kept == nil || cl.HasLeft() {
			continue
		}
		// Without a FAILOVER the successor has not taken over at this offset, so only a recovery point tells it which
		// messages a subscriber lacks.
		recovers := cl.Subs.Count() > 0 && !k.engine.States.Any(k.failingOver) && GiveUp(cl)
		if !recovers && !k.handOver(cl) && !cl.Draining() {
			cl.CloseAfter = true
		}
		k.leftMs = k.engine.Now()
		cl.Wake()
	}
}

func (k *Keeper) handOver(cl *session.Client) bool {
	e, kept := k.engine, cl.Kept
	if kept.Phase != session.KeptLive || cl.Executing || !cl.Movable() || !repeatable(cl.Block) {
		return false
	}
	at := session.HandOver{History: e.History.ID(), Offset: e.History.Offset()}
	if deadline := deadlineOf(cl); deadline != 0 {
		at.WaitMs = max(deadline.MsSince(e.Now()), 1)
	}
	if cl.QueuedBytes > keep.CarriedMax || cl.ArgvBytes > keep.CarriedMax {
		return false
	}
	// The state of an unprotected session has no session.Dependence, so a successor of any release takes it.
	if v := protectionOf(cl); v != nil {
		v.drop()
	}
	kept.HandOverFrames = keep.AppendFrame(nil, keep.KindState, e.Front.KeptState(cl, at))
	if b := cl.Block; b != nil {
		kept.HandOverFrames = keep.AppendFrame(kept.HandOverFrames, keep.KindWaiting, resp.AppendCommand(nil, b.Argv...))
	}
	leave(e, cl, session.KeptLeaving)
	return true
}

// leave detaches a session from this server: it unblocks it, and ends its subscriptions and tracking.
func leave(e *engine.Engine, cl *session.Client, phase session.KeptPhase) {
	if cl.Block != nil {
		e.Waiting.Remove(cl, cl.Block)
	}
	cl.Kept.Phase = phase
	e.Front.UnsubscribeAll(cl)
	e.Front.Untrack(cl)
}

// repeatable reports whether a command that is blocked on b could safely run again on another server. A nil b is
// repeatable.
func repeatable(b *session.Block) bool {
	if b == nil {
		return true
	}
	switch b.Kind {
	case session.BlockKeys:
		return b.OnEnd == nil // A module's command may have written before it blocked.
	case session.BlockReplicas, session.BlockPostponed, session.BlockMoving, session.BlockTask:
		return true
	default:
		return false
	}
}

// deadlineOf returns when cl's current blocking command times out, or 0. That includes a command that moved here with
// the session, and has not blocked on this server yet.
func deadlineOf(cl *session.Client) clock.Instant {
	switch kept := cl.Kept; {
	case cl.Block != nil && cl.Block.Deadline != 0:
		return cl.Block.Deadline
	case cl.Block != nil || !kept.DeadlineUsed:
		return kept.DeadlineMs
	}
	return 0
}

// Leaving reports whether a front port may not yet have read the state of a session that was handed back to it. Exiting
// now could lose that state. A front port that is cut off would not get it anyway.
func (k *Keeper) Leaving() bool {
	if k.engine.Now()-k.leftMs >= handOverWaitMs {
		return false
	}
	for cl := range k.engine.Front.Clients.All {
		if cl.HasLeft() && !cl.IsCutOff() {
			return true
		}
	}
	return false
}
