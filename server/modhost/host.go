//go:build cgo

package modhost

import (
	"valkey/configs"
	"valkey/internal/clock"
	"valkey/server/cluster/routing"
	"valkey/server/commands/info"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/persist"
)

// host is the process's only Host. It is global because most API functions have no parameter from which it could be
// found.
var host *Host

// Host is the state of the module API. Each family of functions has its own part. The engine lock guards all of it,
// except the mailbox.
type Host struct {
	engine *engine.Engine
	access *engine.ModuleAccess
	// loaded is the engine state flag that is set while any module is loaded or being loaded.
	loaded state.Set
	// stopped is true once the server has begun to unload the modules for its shutdown.
	stopped bool

	// modules is in the order of loading. A module joins it only after its load has succeeded.
	modules []*Module
	// joining is nil unless a library is being loaded that shares its name with a built-in module. It is then that
	// built-in module; see configs.Library.Beside.
	joining  *configs.Module
	contexts []*Context
	// entered counts the contexts that have been entered and not left.
	entered int
	strings stringCache
	names   lastingNames
	// keys holds up to keysKept closed keys for reuse.
	keys []*Key
	// viewers maps the hash of a key name to the latest open Key of that name whose StringDMA view is a copy.
	viewers map[uint64]*Key
	callers []*engine.Caller

	changes       changes
	threads       threads
	mailbox       mailbox
	blocked       blockedClients
	filters       filters
	timers        timers
	types         typeCalls
	saver         saver
	freer         freer
	logins        logins
	notifications notifications
	events        events
	cluster       cluster
	files         watchedFiles
	trimmer       trimmer
	shared        map[string]sharedFunction
}

// Attach adds the host to an engine. A process can do that once.
func Attach(e *engine.Engine) engine.Libraries {
	if host != nil {
		panic("BUG: a second host of modules")
	}
	h := &Host{engine: e, loaded: e.States.New(), names: lastingNames{}, shared: map[string]sharedFunction{}}
	host = h
	h.viewers = map[uint64]*Key{}
	h.mailbox.open()
	h.blocked.open()
	h.logins.open(&e.Front)
	h.events.open(e)
	h.access = engine.NewModuleAccess(e, engine.ModuleHooks{
		AfterHandler: h.notifications.deliver, BeforePropagation: h.notifications.runJobs, Outdated: h.changes.outdated,
		Filter: h.filters.apply, Ran: reportResult, Refused: reportRefusal, Delays: h.saver.delays,
	})
	engine.Register[engine.Libraries](e, h)
	engine.Register[info.Libraries](e, h)
	engine.Register[persist.Libraries](e, h)
	engine.Register[routing.Libraries](e, h)
	e.Store.SetOpaqueWorker(worker{&h.saver, &h.freer})
	e.AddStepper(engine.Stepper{When: h.loaded, Step: h.step})
	e.Observers.Add(observe.Observer{
		When: h.loaded, Memory: func() observe.Memory {
			return observe.Memory{Dataset: usedBytes(), Streams: uint64(h.saver.drafted.Load())}
		},
	})
	return h
}

// step runs the callbacks that are due at the end of a batch.
func (h *Host) step(waiting.Run) (nextMs clock.Instant, more bool) {
	h.mailbox.start(h.engine.Workers)
	saving := h.saver.running != nil
	h.threads.admit()
	h.notifications.deliverIdle()
	h.changes.resume()
	h.mailbox.run()
	h.saver.updateState()
	h.trimmer.step()
	nextMs = waiting.Earlier(h.events.step(), h.timers.fire())
	// If the background save of module values has just ended, the commands that waited for it need another batch to run.
	saved := saving && h.saver.running == nil
	return nextMs, saved || h.engine.Waiting.AnyReady() || h.mailbox.hasWork()
}
