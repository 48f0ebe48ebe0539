// Package routing is the part of cluster mode that commands pass through. It decides whether this node runs a command
// or redirects it (route.go), counts what each slot costs (slotstats.go), and declares what the CLUSTER commands need
// from the bus (bus.go) and from the slot mover (mover.go).
package routing

import (
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Router routes the commands of one node. The engine lock guards it.
type Router struct {
	server *engine.Parts
	// on is the engine state that enables routing. The first SetTopology sets it.
	on state.Set
	// awaitsPorts is the engine state in which a blocked client cannot be redirected yet, as its front port has not told
	// the port of its slot's new shard. portsLookMs is when those clients are next looked at.
	awaitsPorts state.Set
	portsLookMs clock.Instant
	// view is the current topology, which is immutable. It is nil before the first SetTopology.
	view *topology.View
	// usage is indexed by slot. It is nil until something is counted under cluster-slot-stats-enabled.
	usage []SlotUsage

	// strict is nil outside a strict cluster.
	strict  *Strict
	misfits misfits
	// unsharded is state.Unsharded as of the last SetStrict.
	unsharded bool

	// refs is the buffer that keys reuses.
	refs []command.KeyRef
}

// Attach adds a router to an engine, whose store must keep its keys by slots. Routing begins with SetTopology.
func Attach(e *engine.Engine) *Router {
	r := &Router{server: &e.Parts, on: e.States.New(), awaitsPorts: e.States.New()}
	engine.Register[*Router](e, r)
	e.AcceptFromPrimary("cluster|setslot", "cluster|flushslot", "cluster|failover", "cluster|syncslots")
	e.AddCheck(engine.Check{
		Name: "slot owner", Stage: engine.StageRouting, When: r.on, Parallel: r.servesAtOnce,
		Client: r.route, Retry: r.route, Script: r.routeNested, Module: r.routeNested, Primary: r.locateForStats,
	})
	e.AddCheck(engine.Check{
		Name: "paused slot", Stage: engine.StageDelay, When: state.Paused, Client: pausedSlot, Retry: pausedSlot,
	})
	e.AddStepper(engine.Stepper{When: r.awaitsPorts, Step: func(waiting.Run) (clock.Instant, bool) {
		return r.lookForPorts(e.Now()), false
	}})
	e.Observers.Add(observe.Observer{
		When: r.on, Finished: r.finished, Unblocked: r.unblocked, StatsReset: r.resetStats,
	})
	return r
}

func (r *Router) resetStats() {
	clear(r.usage)
	r.misfits = misfits{}
}

// Of returns the router of a server, or nil outside cluster mode.
func Of(server *engine.Parts) *Router { return engine.Feature[*Router](server) }

// View returns the current topology, or nil before the first SetTopology.
func (r *Router) View() *topology.View { return r.view }

// View returns the topology that a server routes by, or nil if it acts as a standalone server.
func View(server *engine.Parts) *topology.View {
	if r := Of(server); r != nil && !server.States.Any(state.Unsharded) {
		return r.view
	}
	return nil
}

// SetTopology makes v the view to route by. For slots that are no longer served here, it redirects the clients blocked
// on keys, invalidates tracked keys, and unsubscribes clients from shard channels.
func (r *Router) SetTopology(v *topology.View) {
	old := r.view
	r.view = v
	r.server.States.Set(r.on, true)
	if old == nil || r.server.States.Any(state.Unsharded) {
		return
	}
	had, has := &old.Myself.Shard().Slots, &v.Myself.Shard().Slots
	moved := *had != *has
	if moved {
		r.forgetMoved(had, has)
		r.server.Tracking.SlotsMoved(had, has)
		r.server.Front.DropShardChannels(func(channel []byte) bool { return !has.Has(slot.Of(channel)) })
	}
	roleChanged := old.Myself.Replica != v.Myself.Replica
	if moved || roleChanged || !v.OK || len(old.Importing) > 0 {
		r.redirectBlocked()
	}
}

// pausedSlot delays a routed command that might write to a slot whose ownership is being transferred. Any script might,
// whatever keys it declares, and so might a write without keys.
func pausedSlot(c *engine.Call) engine.Verdict {
	flags := c.Flags()
	route := &c.Client.Route
	pauses := c.Server.Pauses
	if flags&(command.Write|command.MayReplicate) == 0 || !pauses.HoldsAnySlot() {
		return engine.Proceed()
	}
	held := flags.Has(command.Write)
	if route.Keyed {
		held = pauses.HoldsSlot(route.Slot)
	}
	if held || RunsScript(c) {
		return engine.Pause()
	}
	return engine.Proceed()
}

// RunsScript reports whether a call is EVAL, FCALL, one of their variants, or the EXEC of a transaction with one.
func RunsScript(c *engine.Call) bool {
	for cmd := range c.Commands {
		if cmd.Group == command.GroupScripting && cmd.Parent == nil {
			return true
		}
	}
	return false
}

// flushSlotSince is the first Valkey version with CLUSTER FLUSHSLOT, encoded like session.Replica.Version.
const flushSlotSince = 9 << 16

// DropSlots deletes the keys of slots that this primary does not own, and returns the slots that had keys. The keys
// vanish at once, and their memory is freed in the background. There are no keyspace events, as the keys still exist on
// another node.
//
// Replicas and the append-only file get one CLUSTER FLUSHSLOT for each slot. While a replica is too old for that, they
// get one deletion for each key, in time proportional to the number of keys.
func (r *Router) DropSlots(slots *slot.Set) (dropped slot.Set) {
	log := r.server.Effects
	tooOld := func(cl *session.Client) bool { return cl.Replica.Version < flushSlotSince }
	var tellModules func(db int, key []byte) // Modules are told, unlike clients, as they may have indexed the keys.
	if listener := r.server.Events.ListenerOf(configs.NotifyGeneric); listener != nil {
		tellModules = func(db int, key []byte) { listener(configs.NotifyGeneric, "del", db, key) }
	}
	if slices.ContainsFunc(r.server.Repl.Replicas(), tooOld) {
		return r.server.Keyspace.DropSlots(slots, true, func(db int, key []byte) {
			log.Record(effects.ToAll, db, [][]byte{effects.Deletion(true), key})
			if tellModules != nil {
				tellModules(db, key)
			}
		})
	}
	dropped = r.server.Keyspace.DropSlots(slots, true, tellModules)
	if log.Wanted() {
		for n := range dropped.All() {
			log.RecordWords("CLUSTER", "FLUSHSLOT", strconv.Itoa(n), "ASYNC")
		}
	}
	return dropped
}
