package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/internal/invariant"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
	"valkey/store"
)

// ModuleAccess gives the code of loaded modules access to the engine. Unlike a built-in command's handler, module code
// also runs between commands and calls other commands, and nothing checks it against a command declaration. All methods
// need the engine lock.
type ModuleAccess struct {
	e     *Engine
	hooks ModuleHooks
	// idle is the client on which CatchUp and CatchUpWithin run callbacks. It has no connection.
	idle session.Client
}

// ModuleHooks are the points at which the engine lets a module run its code. Unlike an observer's callbacks, they never
// run in the middle of a change, so they may write and call commands.
type ModuleHooks struct {
	// AfterHandler is called only while state.ModuleWork is set, when a command's handler has returned and before the
	// command is recorded for propagation.
	AfterHandler func(c *Call)
	// BeforePropagation runs while state.ModuleWork is set, when the outermost call has ended. What it writes joins that
	// call's transaction.
	BeforePropagation func()
	// Outdated returns an error if module code that runs between commands must not write, because it may be working for a
	// blocked command whose writes this server no longer accepts, as after a demotion. Outdated itself runs no module
	// code.
	Outdated func() error
	// Delays is called only while state.ModuleSaves is set. It reports whether a command has to wait until a module's
	// value has been saved for a snapshot.
	Delays func(c *Call) bool

	// Filter, Ran and Refused run while state.ModuleWatches is set. Filter returns the command to run in place of a
	// request or of a script's command. Ran is called after a command, with its duration and its number of changes.
	// Refused is called when admission has refused a command.
	Filter  func(cl *session.Client, argv [][]byte) [][]byte
	Ran     func(c *Call, ns, changes int64)
	Refused func(c *Call, err error)
}

// callbackDecl is the placeholder command declaration for a module callback, whose call ModuleAccess.Open begins.
var callbackDecl = command.Decl{Spec: command.Spec{Name: "module", Library: true}, FullName: "module"}

// NewModuleAccess attaches the module host to an engine, which can have only one.
func NewModuleAccess(e *Engine, hooks ModuleHooks) *ModuleAccess {
	e.moduleAccess = &ModuleAccess{
		e:     e,
		hooks: hooks,
		idle:  session.Client{Internal: true, Authenticated: true, DenyBlocking: true},
	}
	e.Evictor.SetModuleWork(e.moduleAccess.CatchUp)
	return e.moduleAccess
}

// CatchUp runs the pending module callbacks (state.ModuleWork) that no command has caused, such as those of background
// eviction.
func (m *ModuleAccess) CatchUp() {
	c := m.Open(&m.idle)
	m.hooks.AfterHandler(c)
	m.hooks.BeforePropagation()
	m.Close(c)
}

func awaitSavedValue(c *Call) Verdict {
	return waitIf(!c.Queueing() && c.engine.moduleAccess.hooks.Delays(c))
}

// expireAhead deletes the expired keys of a write command, and notifies the modules, before the handler runs. The
// handler may give such a key a new value, and a module would take a later expiry event to be about that value.
func (m *ModuleAccess) expireAhead(c *Call) {
	if !c.Cmd.Flags.Has(command.Write) || c.Cmd.Library || c.answers { // A module's keys expire when it opens them.
		return
	}
	m.expireIn(c, c.Client.DB)
	c.Cmd.Databases.Each(c.Argv, func(at int) bool {
		if db, ok := integer.Parse(c.Argv[at]); ok && db >= 0 && db < int64(c.Store.Databases()) {
			m.expireIn(c, int(db))
		}
		return true
	})
	if m.e.States.Any(state.ModuleWork) {
		m.CatchUpWithin()
	}
}

func (m *ModuleAccess) expireIn(c *Call, db int) {
	var room [8]command.KeyRef
	keys, _ := c.Cmd.AppendKeys(c.Argv, room[:0]) // The error is ignored: the handler refuses such a call.
	for _, ref := range keys {
		m.Reach(db, c.Key(ref.Index), true, true)
	}
}

// CatchUpWithin delivers the pending events in the middle of a call, which must hold no store.Entry at that moment. The
// callbacks cannot block the call's client.
func (m *ModuleAccess) CatchUpWithin() {
	c := m.Open(&m.idle)
	m.hooks.AfterHandler(c)
	m.Close(c)
}

// Innermost returns the call that is running, or nil.
func (m *ModuleAccess) Innermost() *Call {
	if m.e.depth == 0 {
		return nil
	}
	return &m.e.calls[m.e.depth-1]
}

// MayNest reports whether there is room on the call stack for a command, and for the callbacks that it causes.
func (m *ModuleAccess) MayNest() bool { return m.e.depth < callDepthMax-callbackDepth }

// InLua reports whether a Lua script is running.
func (m *ModuleAccess) InLua() bool {
	for i := range m.e.depth {
		if m.e.calls[i].inLua() {
			return true
		}
	}
	return false
}

// InExec reports whether a transaction is being executed.
func (m *ModuleAccess) InExec() bool { return m.e.depth > 1 && m.e.calls[0].runsQueue() }

// Open begins a call without a command, for a callback. Close ends it.
func (m *ModuleAccess) Open(cl *session.Client) *Call {
	e, outer := m.e, m.Innermost()
	c := e.push(cl, nil)
	c.Cmd, c.ownEffects = &callbackDecl, true
	c.StartNs, c.mark = e.Front.LastNs, len(c.Reply.Buf)
	if outer != nil {
		c.muted, c.nested = outer.muted, outer.nested
	} else {
		e.Front.Resume(&c.Call)
	}
	if invariant.Enabled {
		// Excuse the writes so far from the audit: the callback may interrupt a load or the freeing of a value, which write
		// to the store directly.
		e.audit.Accept()
	}
	return c
}

// Close ends the call that Open has begun. If it is the outermost call, its effects are propagated.
func (m *ModuleAccess) Close(c *Call) {
	e := m.e
	if e.depth == 1 {
		if e.States.Any(state.ModuleWork) {
			m.hooks.AfterHandler(c)
			m.hooks.BeforePropagation()
		}
		e.Effects.Propagate(true)
		e.Front.Resume(nil)
	}
	e.pop()
}

// Freeze calls the function run in the middle of a change, with state.Frozen set. That function may only read, and call
// the commands that declare command.Parallel. No entry moves meanwhile, so the interrupted code's entries stay valid.
func (m *ModuleAccess) Freeze(run func()) {
	e, openWrites := m.e, m.e.openWrites
	e.openWrites = 0
	e.States.Set(state.Frozen, true)
	e.Store.HoldPace(true)
	run()
	e.Store.HoldPace(false)
	e.States.Set(state.Frozen, false)
	e.openWrites = openWrites
}

// ChangeRefusal returns why the running code may not change the data, or nil. Call it before Write and Record.
// replicated says that the change is known to be meant for the replicas.
func (m *ModuleAccess) ChangeRefusal(replicated bool) error { return m.e.changeRefusal(replicated) }

// Write opens a write handle on a key as it is stored, expired or not. The key must have been looked up with
// [ModuleAccess.Reach] during the current command call.
func (m *ModuleAccess) Write(db int, k KeyName) Write {
	d := m.e.Store.DB(db)
	return Write{c: m.Innermost(), key: k, edit: d.At(d.Find(k.Name, k.Hash))}
}

// Reach returns the live entry at a key, without counting a hit or miss or updating LRU or LFU. An expired entry is
// deleted if the key is to be written, or if expire is set and expiry is not suspended.
func (m *ModuleAccess) Reach(db int, k KeyName, write, expire bool) store.Entry {
	c, x := m.Innermost(), m.e.Expirer
	en := m.e.Store.DB(db).Find(k.Name, k.Hash)
	if !en.Exists() || !en.ExpiredAt(m.e.Wall().Ms()) || c != nil && c.SeesExpired() {
		return en
	}
	if write && m.ChangeRefusal(false) == nil || expire && !x.Held() {
		x.Delete(db, k.Name, k.Hash)
	}
	return store.Entry{}
}

// Record adds argv to the commands that the running call propagates. to selects the AOF, the replicas or both.
func (m *ModuleAccess) Record(to effects.Sinks, db int, argv [][]byte) {
	if c := m.Innermost(); c != nil {
		to = c.unmuted(to)
	}
	m.e.Effects.Record(to, db, argv)
}

// TakeReply removes and returns the reply of a command whose handler has returned, so that its client can still be
// blocked. It records the command for propagation now, since the engine would skip that for a blocked client.
func (m *ModuleAccess) TakeReply(c *Call) []byte {
	if c.changed && !c.ownEffects {
		c.EffectTo(effects.ToAll)
	}
	reply := append([]byte(nil), c.Reply.Joined(c.mark)...)
	c.Reply.Cut(c.mark)
	return reply
}

// Answer ends the wait of the blocked client cl by running answer as the handler of its command. Only the last
// admission checks (StageRun) apply, as the command's work may be done already.
func (m *ModuleAccess) Answer(cl *session.Client, answer Handler) {
	e, b := m.e, cl.Block
	e.Waiting.Remove(cl, b)
	c := e.push(cl, b.Argv)
	defer e.pop()
	c.bind(e.Cmds.Lookup(b.Argv))
	c.run = answer
	c.mark = len(c.Reply.Buf)
	c.muted = effects.Sinks(b.Muted)
	c.answers = true
	e.Front.LastNs = e.Front.Monotonic()
	e.Front.Enter(&c.Call)
	if v := e.admitToRun(c); v.action == proceed {
		e.call(c)
	} else {
		e.turnAway(c, v)
	}
	e.finish(c, c.mark)
	cl.WriteOffset = e.History.Offset() // WAIT must also cover what a thread may have written on the command's behalf.
	cl.Wake()
}
