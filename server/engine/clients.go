package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Role implements session.Owner.
func (e *Engine) Role() string {
	if e.States.Any(state.Replica) {
		return "replica"
	}
	return "master"
}

// Pause implements session.Owner.
func (e *Engine) Pause(untilMs clock.Instant, all bool) { e.Pauses.PauseClients(untilMs, all) }

// Unpause implements session.Owner.
func (e *Engine) Unpause() { e.Pauses.End(waiting.ByClient) }

// Unblock implements session.Owner.
func (e *Engine) Unblock(cl *session.Client, with error) bool { return e.Waiting.Unblock(cl, with) }

// FindsPrimaryItself implements session.Owner. If a single shard has all slots, any client may be a Sentinel client, so
// only those known to be cluster-aware qualify.
func (e *Engine) FindsPrimaryItself(cl *session.Client) bool {
	redirected := cl.KnowsCluster || !e.States.Any(state.SoleShard)
	return e.Config.StrictCluster() && e.Clustered() && redirected && cl.SentinelID() == ""
}

// Disconnect forgets a client whose link is closed or closing, with its waits, watches and subscriptions. It may be
// called more than once.
func (e *Engine) Disconnect(cl *session.Client) {
	cl.CloseASAP = true
	if cl.Block != nil {
		e.Waiting.Remove(cl, cl.Block)
	}
	if s := &e.suspended; e.Busy() && s.call.Client == cl {
		s.listening = false
	}
	e.discard(cl)
	e.Monitors.Remove(cl)
	if cl.IsReplica() && (e.Repl.Remove(cl) || cl.Replica.Archiver != nil) {
		e.Replicas.Dropped(cl)
	}
	e.Observers.Disconnected(cl)
	e.Front.Forget(cl)
	if e.Front.Trackers.Known == 0 {
		e.Tracking.Clear()
	}
}

// Reset brings the client back to the state of a new connection: RESET.
func (c *Call) Reset() {
	e, cl := c.engine, c.Client
	e.Monitors.Remove(cl)
	e.discard(cl)
	e.Front.UnsubscribeAll(cl)
	e.Front.Untrack(cl)
	cl.DB, cl.Route.Asking = 0, false
	cl.W.Proto = 2
	cl.Name = "" // The data from CLIENT SETINFO and CAPA is kept, as it describes the client's software.
	cl.ReadOnly = false
	cl.ImportSource = false
	cl.NoEvict = false
	cl.NoTouch = false
	if cl.Reply == session.ReplyOff { // SKIP is left alone, as it may apply to the reply of this RESET.
		cl.Reply = session.ReplyOn
	}
	e.Front.LogInDefault(cl)
}

// EndWaits unblocks the blocked clients when the server has become a replica. A client that waits for a key and
// supports redirection is redirected; the others get an error and are closed. Postponed commands are left to be
// admitted again, and a cluster node redirects by slot instead. With bySentinels (sentinels have moved the primary), a
// client that has only its blocking command outstanding (see Client.OnlyWaits) is closed without an error.
func (e *Engine) EndWaits(bySentinels bool) {
	for cl := range e.Front.Clients.All {
		b := cl.Block
		if b == nil || b.TimedOut == nil {
			continue
		}
		forKeys := b.Kind == session.BlockKeys
		cmd, known := e.Cmds.Lookup(b.Argv)
		readsReplica := cl.ReadOnly && known && !cmd.Flags.Has(command.Write)
		switch {
		case forKeys && e.RoutesBySlot(cl), readsReplica:
		case forKeys && cl.Redirect:
			e.Unblock(cl, errRedirect(e.Topology.Primary()))
		case bySentinels && cl.OnlyWaits():
			e.Waiting.Abandon(cl)
		default:
			midPipeline := e.Front.MidPipeline(cl)
			e.Unblock(cl, ErrRoleChanged)
			if midPipeline {
				e.Front.Dismiss(cl)
			} else {
				cl.CloseAfter = true
			}
		}
	}
}
