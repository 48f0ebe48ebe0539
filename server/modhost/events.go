//go:build cgo

package modhost

import (
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// eventID is a server event, as the API numbers them.
type eventID uint64

const (
	eventRole eventID = iota
	eventPersistence
	eventFlush
	eventLoading
	eventClient
	eventShutdown
	eventReplica
	eventPrimaryLink
	eventCron
	eventModule
	eventLoadingProgress
	eventSwap
	eventBackup // Valkey accepts this event and never fires it.
	eventFork   // This server never forks, so the event never fires.
	eventAsyncLoad
	eventLoop
	eventConfig
	eventKey
	eventAuthentication
	eventSlotMigration
	eventCommandSuccess
	eventCommandFailure
	eventCommandRejected
	eventCommandACLRejected
	eventEnd
)

// subevents is the number of subevents that IsSubEventSupported reports for each event. As in Valkey, it is 0 for some
// newer events.
var subevents = [eventEnd]int64{
	eventRole: 2, eventPersistence: 6, eventFlush: 2, eventLoading: 5, eventClient: 2, eventReplica: 2,
	eventPrimaryLink: 2, eventModule: 2, eventLoadingProgress: 2, eventFork: 2, eventAsyncLoad: 3, eventLoop: 2,
	eventConfig: 1, eventKey: 4, eventCommandRejected: 1, eventCommandACLRejected: 5,
}

// eventVersion is the version of every event's struct.
const eventVersion = 1

// events holds the modules' subscriptions to server events, and calls their callbacks.
type events struct {
	// listeners has a list for each event. A change replaces the list, since a callback may subscribe while it is being
	// iterated.
	listeners [eventEnd][]*listener
	// states has, for each event, the engine's state flags that stay set while the event has a listener.
	states [eventEnd]state.Set

	// pending holds the callbacks deferred by [events.later], oldest first.
	pending      []keptCallback
	pendingBytes int
	// dropped counts the callbacks that were dropped since the last delivery, because pending was full.
	dropped    int
	delivering bool

	nextCronMs     clock.Instant
	nextProgressNs int64
	// asleep is true if the listeners have been told that a batch has ended, and not yet that the next has begun.
	asleep bool
	// online has the client IDs of the replicas that the listeners know to be online.
	online []uint64
}

type listener struct {
	module  *Module
	version uint64
	// function is the zero callback once the listener has been removed.
	function callback
}

func (v *events) open(e *engine.Engine) {
	e.Observers.Add(observe.Observer{When: host.loaded, Announced: v.announced})
	watched := e.States.New()
	v.arm(watched, eventKey)
	e.Observers.Add(observe.Observer{When: watched, KeyLeaving: v.keyLeaving})
}

// arm ties the engine's state flags g to the events in ids: the flags are set whenever one of those events has a
// listener.
func (v *events) arm(g state.Set, ids ...eventID) {
	for _, id := range ids {
		v.states[id] |= g
	}
}

func (v *events) wanted(id eventID) bool { return len(v.listeners[id]) > 0 }

func apiSubscribeToServerEvent(ctx *Context, event, version uint64, function callback) error {
	v := &host.events
	m := ctx.module
	id := eventID(event)
	if m == nil || id >= eventEnd || version > eventVersion {
		return errFailed
	}
	if id == eventReplica && !v.wanted(id) {
		v.online = onlineReplicas()
	}
	if id == eventLoop && !v.wanted(id) {
		v.asleep = false
	}
	switch i := slices.IndexFunc(v.listeners[id], func(l *listener) bool { return l.module == m }); {
	case i >= 0:
		v.listeners[id][i].function = function
	case function.exists():
		v.listeners[id] = append(slices.Clone(v.listeners[id]), &listener{m, version, function})
	}
	v.prune(id)
	return nil
}

// forget ends the subscriptions of a module that is being unloaded.
func (v *events) forget(m *Module) {
	for id, all := range v.listeners {
		for _, l := range all {
			if l.module == m {
				l.function = callback{}
			}
		}
		v.prune(eventID(id))
	}
}

// prune drops the listeners of event id that have been unsubscribed, and updates the engine's state flags that say
// which events have listeners.
func (v *events) prune(id eventID) {
	v.listeners[id] = slices.DeleteFunc(slices.Clone(v.listeners[id]), func(l *listener) bool {
		return !l.function.exists()
	})
	host.engine.States.Set(v.states[id], false)
	for other, g := range v.states {
		if v.wanted(eventID(other)) {
			host.engine.States.Set(g, true)
		}
	}
	host.updateWatching()
}

func apiIsSubEventSupported(event, _ uint64, subevent int64) bool {
	return eventID(event) < eventEnd && subevent >= 0 && subevent < subevents[event]
}

// event is one occurrence of a server event.
type event struct {
	id       eventID
	subevent int
	// data is the address of the event's struct in C's memory, or 0 if it has none.
	data uintptr
	// client is the client that the callbacks act for. With nil, they act for the server.
	client *session.Client
	// db is the database that the callbacks find selected if client is nil.
	db int
	// except is a module that does not get the event, or nil.
	except *Module
}

// fire calls the listeners of an event now. The engine must not be in the middle of a change; use events.later there.
func (v *events) fire(ev event) {
	for _, l := range v.listeners[ev.id] {
		if !l.function.exists() || l.module == ev.except {
			continue
		}
		ctx := host.enter(l.module, ev.client)
		if ev.client == nil {
			ctx.db = ev.db
		}
		l.function.call(ctx.word(), uintptr(ev.id), uintptr(l.version), uintptr(ev.subevent), ev.data)
		ctx.leave()
	}
}

// fireWith is fire with a copy of the event's struct, whose pointers must lead to C's memory.
func fireWith[T any](ev event, data T) {
	if !host.events.wanted(ev.id) {
		return
	}
	copied := cNew[T]()
	defer cFree(copied)
	*copied, ev.data = data, address(copied)
	host.events.fire(ev)
}

// keptCallback is a deferred call of a module, with the size in bytes of the memory that it holds.
type keptCallback struct {
	fire  func()
	bytes int
}

// later defers fire until no command is running: until the end of the current command, or else the next turn of an
// event loop. bytes is the size of its data.
func (v *events) later(bytes int, fire func()) {
	bytes += keptCallbackBytes
	if v.pendingBytes > keptBytesMax {
		v.dropped++
		return
	}
	v.pending, v.pendingBytes = append(v.pending, keptCallback{fire, bytes}), v.pendingBytes+bytes
	host.notifications.updateState()
}

// deliver runs the deferred callbacks.
func (v *events) deliver() {
	if v.delivering || len(v.pending) == 0 || host.engine.Busy() {
		return
	}
	if v.dropped > 0 {
		log(session.LogWarning, "Modules have missed events and cluster messages, which came faster than a busy server "+
			"could pass them on", session.LogInt("missed", v.dropped))
	}
	v.delivering, v.dropped = true, 0
	for len(v.pending) > 0 {
		next := v.pending[0]
		v.pending, v.pendingBytes = v.pending[1:], v.pendingBytes-next.bytes
		next.fire()
	}
	v.delivering, v.pending = false, nil
	host.notifications.updateState()
}
