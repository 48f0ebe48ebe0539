package routing

import (
	"cmp"
	"errors"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// Strict is what the router has to know in a strict cluster, beyond the view.
type Strict struct {
	// Unsettled are the slots that this node can neither serve nor redirect, or nil. Commands on them wait, until the slot
	// is also in Overdue; then they are refused.
	Unsettled, Overdue *slot.Set
	// Prepared are the imported slots whose move is undecided, or nil. The source may have dropped their keys already, so
	// no flush may delete them here.
	Prepared *slot.Set
	// Comparing is set while this primary, whose data may have been rolled back, waits for the other shards' slot maps.
	Comparing bool

	// Misleads reports whether a client of this replica may have connected to reach the primary.
	Misleads func(*session.Client) bool
	// FencedFor reports whether this primary has refused commands for at least ms, and so may have been replaced.
	FencedFor func(ms int64) bool
}

// SetStrict switches the router to the rules of a strict cluster, or updates their inputs, and rechecks waiting
// commands.
func (r *Router) SetStrict(s Strict) {
	r.strict = &s
	if unsharded := r.server.States.Any(state.Unsharded); unsharded != r.unsharded {
		r.unsharded = unsharded
		r.misfits.strays = nil
	}
	r.server.Pauses.Recheck()
}

// routeStrict is route in a strict cluster. n and err are the results of SlotOf.
func (r *Router) routeStrict(c *engine.Call, n int, err error) engine.Verdict {
	if len(c.Client.Watched) > 0 && r.server.States.Any(state.Unsharded|state.SoleShard) {
		r.misfits.strays.noteWatches(c, n)
	}
	if r.server.States.Any(state.Unsharded) {
		if n != NoSlot && r.lacksData() {
			return engine.Redirect(errNoData)
		}
		r.misfits.note(c, err)
		return engine.Proceed()
	}
	if n != NoSlot {
		err = r.routeTo(n, c)
	} else if err == nil {
		err = cmp.Or(r.refuseForPart(c), r.redirectPublish(c))
	}
	if err == nil && (n == NoSlot || r.strict.Prepared != nil) {
		n, err = NoSlot, r.routeKeyless(c)
	}
	switch {
	case err == nil, rebuildsSession(c):
		return engine.Proceed()
	case c.Client.HasShardPorts() && r.server.States.Any(state.Replica): // The session is about to be handed over.
		return engine.Pause()
	case r.mayWait(n, err):
		return engine.Pause().Owed(nil)
	case errors.Is(err, errCrossSlot) || c.Client.KnowsCluster:
	case r.server.States.Any(state.Replica) && r.server.States.Any(state.SoleShard):
		c.Front.Dismiss(c.Client) // A Sentinel client asks for the primary again only when its connection ends.
	}
	return engine.Redirect(err)
}

// lacksData reports whether this replica has yet to complete its first full sync. It may have replaced a shard's
// primary at the same address, so clients must not get answers from its empty databases.
func (r *Router) lacksData() bool {
	return r.server.States.Any(state.Replica) && r.server.History.RecordText() == ""
}

// mayWait reports whether a command on slot n should wait instead of getting err: this node can neither serve nor
// redirect the slot, but that has not yet lasted too long (Strict.Overdue).
func (r *Router) mayWait(n int, err error) bool {
	switch s := r.strict; {
	case !errors.Is(err, errUnsettled) && !errors.Is(err, errSlotPrepared) && !errors.Is(err, errFlushPrepared):
		return false
	case n == NoSlot:
		return s.Overdue.Empty()
	default:
		return !s.Overdue.Has(n)
	}
}

// unsettled reports whether commands on a slot cannot be routed at the moment.
func (r *Router) unsettled(n int) bool {
	if r.strict == nil || r.strict.Unsettled == nil || !r.strict.Unsettled.Has(n) {
		return false
	}
	// A slot whose owner stays without an address is refused like one without an owner.
	return !r.view.Unplaced.Has(n) || !r.strict.Overdue.Has(n)
}

// whyUnsettled returns the error for slot n, which this node can neither serve nor redirect.
func (s *Strict) whyUnsettled(n int) error {
	if s.Prepared != nil && s.Prepared.Has(n) {
		return errSlotPrepared
	}
	return errUnsettled
}

// whyUnserved returns the error for a slot without an owner. In a strict cluster, a primary keeps serving its own
// slots, so it replies SLOTDOWN rather than CLUSTERDOWN.
func (r *Router) whyUnserved() error {
	if r.strict != nil && !r.view.Myself.Slots.Empty() {
		return errSlotUnowned
	}
	return errSlotUnserved
}

// servesAsFleet reports whether c bypasses slot routing and is handled as outside a cluster, where a replica serves
// reads and answers writes with READONLY. A shard that was converted from a Sentinel deployment (a fleet) cannot tell
// Sentinel clients from cluster clients. Only a write on a new connection to a replica reveals a cluster client.
func (r *Router) servesAsFleet(c *engine.Call) bool {
	switch cl := c.Caller(); {
	case r.server.RoutesBySlot(cl):
		return false
	case !r.server.States.Any(state.Replica):
		return !r.strict.Comparing
	default:
		return !c.Flags().Has(command.Write) || cl.Kept != nil || r.strict.Misleads(cl)
	}
}

// routeKeyless returns an error for a keyless command that depends on slots and cannot run now: CLUSTER SLOTS or SHARDS
// while this node's view of the cluster would mislead the client, or a flush while imported slots await their source's
// decision (slotmap.Prepared).
func (r *Router) routeKeyless(c *engine.Call) error {
	s := r.strict
	if c.Cmd.FullName == "cluster|slots" || c.Cmd.FullName == "cluster|shards" {
		return r.vouchForView(c.Caller())
	}
	if s.Prepared == nil || c.Queueing() {
		return nil
	}
	for cmd := range c.Commands {
		if cmd.Is("flushall") || cmd.Is("flushdb") || cmd.FullName == "cluster|flushslot" {
			return errFlushPrepared
		}
	}
	return nil
}

// vouchForView returns an error if this node's view of the cluster, as CLUSTER SLOTS shows it, would send clients to
// this node although it does not serve them. The clients then ask another node, which may know the new primary. A view
// that lacks addresses is held back while they may be about to come, since clients would keep its gaps.
func (r *Router) vouchForView(cl *session.Client) error {
	switch lacksAddresses := !r.view.Unplaced.Empty(); {
	case lacksAddresses && r.server.States.Any(state.Loading):
		return errNoAddresses
	case lacksAddresses && r.strict.Overdue.Empty():
		return errUnsettled
	case r.server.States.Any(state.Loading):
		return nil
	case cl.HasShardPorts():
		// Its port leads to the next primary, unless the front port is cut off together with this one. The view names only
		// that front port, so it would keep the client from trying another.
		if r.strict.FencedFor(cl.Kept.WaitMs) {
			return errMayBeReplaced
		}
		return nil
	case r.view.Myself.Slots.Empty():
		return nil
	case r.server.States.Any(state.Replica):
		return errUnsettled
	case r.strict.FencedFor(0):
		return errMayBeReplaced
	}
	return nil
}
