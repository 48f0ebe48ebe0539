package routing

import (
	"errors"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// Strict is what the router has to know in a strict cluster, beyond the view.
type Strict struct {
	// Unsettled are the slots for which this node can neither serve nor name a server, or nil. Commands wait for those
	// that are not Overdue.
	Unsettled, Overdue *slot.Set
	// Prepared are the slots whose keys another shard may have dropped already, or nil. No flush may take them.
	Prepared *slot.Set
	// Comparing says that this primary's data may have gone back, and that it waits for the other shards' maps.
	Comparing bool

	// Misleads reports whether a client of this replica may have connected to reach the primary.
	Misleads func(*session.Client) bool
	// Fenced reports whether this primary refuses commands, and so may have been replaced.
	Fenced func() bool
}

// SetStrict routes by the rules of a strict cluster from now on.
func (r *Router) SetStrict(s Strict) {
	r.strict = &s
	r.server.Pauses.Recheck()
}

// routeStrict is route for a command whose slot is n, or for which SlotOf has failed.
func (r *Router) routeStrict(c *engine.Call, n int, err error) engine.Verdict {
	if r.server.States.Any(state.Unsharded) {
		if n != NoSlot && r.lacksData() {
			return engine.Redirect(errNoData)
		}
		r.misfits.note(c, err)
		return engine.Proceed()
	}
	if n != NoSlot {
		err = r.routeTo(n, c)
	}
	if err == nil && (n == NoSlot || r.strict.Prepared != nil) {
		n, err = NoSlot, r.routeKeyless(c)
	}
	switch {
	case err == nil:
		return engine.Proceed()
	case r.mayWait(n, err):
		return engine.WaitOwed(nil)
	case errors.Is(err, errCrossSlot) || c.Client.KnowsCluster:
	case r.server.States.Any(state.Replica) && r.server.States.Any(state.SoleShard):
		c.Front.Dismiss(c.Client) // A Sentinel client asks for the primary again only when its connection ends.
	}
	return engine.Redirect(err)
}

// lacksData reports whether this replica has yet to get its first copy. It may have replaced a shard's primary at that
// address, so a client must not take its empty databases for an answer.
func (r *Router) lacksData() bool {
	return r.server.States.Any(state.Replica) && r.server.History.RecordText() == ""
}

// mayWait reports whether an error is about to pass.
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
	return r.strict != nil && r.strict.Unsettled != nil && r.strict.Unsettled.Has(n)
}

// whyUnsettled returns the error for the unsettled slot n.
func (s *Strict) whyUnsettled(n int) error {
	if s.Prepared != nil && s.Prepared.Has(n) {
		return errSlotPrepared
	}
	return errUnsettled
}

// whyUnserved returns the error for a slot without an owner. A shard's primary goes on serving its own slots.
func (r *Router) whyUnserved() error {
	if r.strict != nil && !r.view.Myself.Slots.Empty() {
		return errSlotUnowned
	}
	return errSlotUnserved
}

// servesAsFleet reports whether a command on a slot is left to the rules of a fleet, which serve the reads of a replica
// and answer READONLY after a failover. An adopted shard cannot tell the connections of Sentinel clients from those of
// cluster clients. Only a write over a new connection to a replica gives one of the latter away.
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

// routeKeyless holds back the commands without keys that depend on slots.
func (r *Router) routeKeyless(c *engine.Call) error {
	s := r.strict
	if c.Cmd.FullName == "cluster|slots" || c.Cmd.FullName == "cluster|shards" {
		return r.vouchForView()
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

// vouchForView returns an error if the view sends clients to this node, although it does not serve them. They then ask
// another node, which may know the successor.
func (r *Router) vouchForView() error {
	switch {
	case r.view.Myself.Slots.Empty() || r.server.States.Any(state.Loading):
		return nil
	case r.server.States.Any(state.Replica):
		return errUnsettled
	case r.strict.Fenced():
		return errMayBeReplaced
	}
	return nil
}
