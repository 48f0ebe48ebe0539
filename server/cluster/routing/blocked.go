package routing

import (
	"errors"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
)

// portsLookEveryMs is the pause between two looks at the blocked clients that wait for a shard's port.
const portsLookEveryMs = 100

// redirectBlocked unblocks, with an error, the clients that are blocked on keys that this node no longer serves. One
// whose front port has not told the new shard's port stays blocked, since that news may only be held up on its link.
func (r *Router) redirectBlocked() {
	r.server.States.Set(r.awaitsPorts, false)
	if !r.server.Waiting.AnyKeys() {
		return
	}
	for cl := range r.server.Front.Clients.All {
		if b := cl.Block; b == nil || b.Kind != session.BlockKeys {
			continue
		}
		switch err := r.routeBlocked(cl); {
		case errors.Is(err, errNoShardPort):
			r.server.States.Set(r.awaitsPorts, true)
		case err != nil:
			r.server.Waiting.Unblock(cl, err)
		}
	}
}

// lookForPorts returns when it has to run again. Links take a list of ports without the engine lock, so they cannot
// announce it.
func (r *Router) lookForPorts(nowMs clock.Instant) (nextMs clock.Instant) {
	if nowMs >= r.portsLookMs {
		r.portsLookMs = nowMs + portsLookEveryMs
		r.redirectBlocked()
	}
	return r.portsLookMs
}

// routeBlocked returns the error with which cl, a client blocked on keys, must be unblocked in the current topology, or
// nil.
func (r *Router) routeBlocked(cl *session.Client) error {
	v, n := r.view, cl.Route.Slot
	if n == NoSlot { // The client blocked before the server had a slot map.
		return errCrossSlot
	}
	if !r.server.RoutesBySlot(cl) {
		return nil
	}
	cmd, _ := r.server.Cmds.Lookup(cl.Block.Argv)
	reads := cl.ReadOnly && !cmd.Flags.Has(command.Write)
	switch owner := v.Owner(n); {
	case !v.OK:
		return errClusterDown
	case owner == v.Myself, reads && owner == v.Myself.Shard(), !v.Myself.Replica && v.Importing[n] != nil:
		return nil
	case owner == nil:
		return r.whyUnserved()
	case cl.HasShardPorts() && owner.ShardID == v.Myself.ShardID: // The session moves there, and keeps waiting.
		return nil
	default:
		return r.redirection("MOVED", n, owner, cl)
	}
}
