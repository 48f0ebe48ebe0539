package engine

import (
	"cmp"
	"fmt"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/store"
)

// Prepared is a command of a batch on its way to execution.
type Prepared struct {
	Client *session.Client
	Argv   [][]byte
	Size   int // bytes on the wire

	entry *Entry
	known bool // false: unknown command or subcommand
	hash  uint64
	keyed bool
}

// repeats reports whether a command has the name of one before it that has a key and is no subcommand.
func (p *Prepared) repeats(before *Prepared) bool {
	return before.keyed && before.entry.Parent == nil && len(p.Argv) > 0 && string(p.Argv[0]) == string(before.Argv[0])
}

// PrepareWindow is how many commands are worth preparing together; more than the processor can fetch at once gains
// nothing.
const PrepareWindow = 32

// Prepare looks commands up ahead of their execution and starts fetching the memory that they will touch: first the
// index buckets of all, then the entries. With a data set far larger than the caches this halves the cost of a
// command (ADR 0003). It changes nothing.
//
// Inlined, it would make its caller so big that the compiler inlines nothing else there: 60 instructions a command.
//
//go:noinline
func (e *Engine) Prepare(batch []Prepared) {
	e.elements = e.elements[:0]
	for i := range batch {
		p := &batch[i]
		if i > 0 && p.repeats(&batch[i-1]) {
			p.entry, p.known = batch[i-1].entry, true
		} else {
			p.entry, p.known = e.Cmds.Lookup(p.Argv)
		}
		p.keyed = false
		if p.entry == nil {
			continue
		}
		if p.entry.FirstKey == 0 || p.entry.FirstKey >= len(p.Argv) {
			e.fetchKeys(p)
			continue
		}
		p.hash, p.keyed = e.Store.Hash(p.Argv[p.entry.FirstKey]), true
		e.ahead.Add(e.Store.DB(p.Client.DB), p.hash)
	}
	e.ahead.Fetch(e.Store)
	for i := 1; i < len(batch); i++ {
		if p := &batch[i]; p.keyed && p.entry.Element != 0 && p.hash == batch[i-1].hash {
			e.fetchElement(p)
		}
	}
	for i := range e.elements {
		e.elements[i].Fetch()
	}
}

// fetchElement starts fetching the element that a command names, if it is one of several commands in a row for the same
// key: only then is the entry at hand, and the value likely a big one.
func (e *Engine) fetchElement(p *Prepared) {
	if p.entry.Element >= len(p.Argv) {
		return
	}
	var before *store.Ahead
	if n := len(e.elements); n > 0 {
		before = &e.elements[n-1]
	}
	key := p.Argv[p.entry.FirstKey]
	if a, ok := e.Store.DB(p.Client.DB).PrefetchElement(key, p.hash, p.Argv[p.entry.Element], before); ok {
		e.elements = append(e.elements, a)
	}
}

// aheadMax is how many keys of commands with several a batch fetches ahead: what comes first must still be in the cache
// when its turn comes.
const aheadMax = 256

// aheadArgsMax is up to how many arguments a command is looked through for them.
const aheadArgsMax = 2048

// fetchKeys announces the keys of a command that may have several, such as MSET.
func (e *Engine) fetchKeys(p *Prepared) {
	n := len(p.Argv)
	if len(p.entry.Keys) == 0 || n > aheadArgsMax || e.ahead.Len() >= aheadMax || !p.entry.ArityOK(n) {
		return
	}
	e.refs, _ = p.entry.AppendKeys(p.Argv, e.refs[:0]) // a call that is wrong is refused when it runs
	db := e.Store.DB(p.Client.DB)
	for _, ref := range e.refs[:min(len(e.refs), aheadMax-e.ahead.Len())] {
		e.ahead.Add(db, e.Store.Hash(p.Argv[ref.Index]))
	}
}

// Execute runs one prepared command, or refuses or queues it. The reply is in Client.W afterwards, unless the client is
// now blocked (Client.Block) or doomed (Client.CloseASAP).
func (e *Engine) Execute(p *Prepared) {
	e.executeOne(p)
	if e.blocked.anyReady() && !e.Busy() {
		e.serveReady()
	}
}

func (e *Engine) executeOne(p *Prepared) {
	if e.Busy() && e.hear(p) {
		return
	}
	c := e.push(p.Client, p.Argv)
	defer e.pop()
	c.take(p)
	e.Enter(&c.Call)
	c.mark = len(c.Reply.Buf)
	c.Client.BytesIn += uint64(p.Size)
	if e.admit(c, p.known) {
		switch {
		case c.Client.Multi != nil && !controlsTransaction(c.Cmd):
			e.queue(c)
		case c.flags.Has(command.Yields) && e.mayYield(c):
			if !e.callAside(c) {
				return // the rest follows when it has ended
			}
		default:
			e.call(c)
		}
	}
	e.finish(c, c.mark)
}

// finish closes a client's command.
func (e *Engine) finish(c *Call, mark int) {
	if e.Clustered() {
		e.finishRoute(c, mark)
	}
	before := e.History.Offset()
	e.handOver(unrelated(c))
	if at := e.History.Offset(); at != before {
		c.Client.WriteOffset = at
	}
	if c.waits != 0 {
		e.Barrier.leave(c, mark, e.History.Offset() != before)
	}
	e.Leave(&c.Call, mark)
	if c.Client.Replica != nil {
		e.checkFollower(c, mark)
	}
}

// admit is the gate before a command: everything that can refuse it, in Valkey's order. It answers the refusal itself.
func (e *Engine) admit(c *Call, known bool) bool {
	cl := c.Client
	if cl.Obeyed {
		return e.admitObeyed(c, known)
	}
	if err := e.CheckCommand(&c.Call, known); err != nil {
		return !cl.CloseASAP && e.reject(c, err)
	}
	if c.Cmd.Flags.Has(command.Protected) && !e.protectedAllowed(c) {
		return false
	}
	c.readScript()
	flags, all := uint64(c.flags), c.flags
	if cl.Multi != nil {
		if c.Cmd.Flags.Has(command.NoMulti) {
			return e.reject(c, errNoMulti(c.Cmd.FullName))
		}
		if c.Cmd.Name == "exec" {
			flags |= cl.Multi.Flags
			all &^= command.Flag(cl.Multi.Lacks)
		}
	}
	if cl.User != nil && !cl.User.Unlimited() && !e.permitted(c) {
		return false
	}
	if e.gates != 0 {
		if err := e.redirect(c, command.Flag(flags)); err != nil {
			return e.redirectOrWait(c, err)
		}
	}
	if c.Size >= session.BigRequest {
		e.AccountMemory(cl)
	}
	e.EvictClients()
	if cl.CloseASAP {
		return false
	}
	if e.Config.Maxmemory > 0 && !e.Busy() {
		e.outOfMemory = !e.makeRoom()
		if c.replyBehindPushes(); e.outOfMemory && command.Flag(flags).Has(command.DenyOOM) {
			return e.reject(c, ErrOOM)
		}
	}
	if e.Trackers.Known > 0 && e.readers.any() {
		e.limitRead()
		c.replyBehindPushes()
	}
	if e.gates != 0 {
		if err := e.refusedEarly(c, command.Flag(flags)); err != nil {
			return e.reject(c, err)
		}
	}
	if err := session.CheckSubscribed(&c.Call); err != nil {
		return e.reject(c, err)
	}
	if e.gates != 0 {
		if e.awaitsLoad(all) {
			e.postpone(c)
			return false
		}
		if err := e.refusedLate(c, command.Flag(flags), all); err != nil {
			return e.reject(c, err)
		}
	}
	if cl.IsReplica() || cl.IsMonitor { // which Valkey counts among its replicas
		if command.Flag(flags)&(command.Write|command.Readonly|command.MayReplicate) != 0 {
			return e.reject(c, ErrReplicaKeys)
		}
		return true // it is never paused
	}
	if e.pause.actions != 0 && e.heldBack(cl, flags) || e.gates != 0 && (e.awaitsStream(c) || e.awaitsIndex(c)) {
		e.postpone(c)
		return false
	}
	if len(e.moving.keys) != 0 && e.touchesMoving(c) {
		e.awaitMoving(c)
		return false
	}
	return e.gates == 0 || e.Barrier.admits(c)
}

// replyBehindPushes sends what the client was told of keys that went before its command runs: behind the reply, it
// would seem to be about what the command has read.
func (c *Call) replyBehindPushes() {
	c.Client.FlushPushes()
	c.mark = len(c.Reply.Buf)
}

// readScript sees what a script that the call names says of itself.
func (c *Call) readScript() {
	if c.flags.Has(command.Yields) && c.Scripts != nil {
		c.flags = c.Scripts.Flags(c)
	}
}

// reject answers a command that never ran, and counts it as rejected.
func (e *Engine) reject(c *Call, err error) bool {
	if tx := c.Client.Multi; tx != nil {
		tx.Dirty = true
		tx.Forget()
		c.Client.QueuedBytes = 0
	}
	if c.Cmd != nil {
		e.PerCommand[c.Cmd.ID].Rejected++
		if isTop(c.Cmd, "exec") {
			e.abortExec(c, err)
			return false
		}
	}
	e.fail(c, err)
	return false
}

// fail writes an error reply and counts it.
func (e *Engine) fail(c *Call, err error) {
	e.Fail(&c.Call, err)
	if c.Client.SlotLink == session.SlotImport {
		e.importFailed(c, err)
	} else if (c.Client.Obeyed || c.Client.IsReplica()) && c.script == nil && !e.ClosedForMemory(c.Client) {
		e.unexpected(c, err.Error())
	}
}

// unexpected makes it known that a command failed on a link where none should: if it was the primary's, the copy may no
// longer be one.
func (e *Engine) unexpected(c *Call, text string) {
	from, to := "replica", "primary"
	switch {
	case !c.Client.Obeyed:
		from, to = "primary", "replica"
	case c.Client.Link == nil:
		from, to = "server", "AOF-loading-client"
	}
	name := cmp.Or(c.Client.LastCommand, "<unknown>")
	e.Host.Log(session.LogWarning, fmt.Sprintf("== CRITICAL == This %s is sending an error to its %s: '%.4096s' after "+
		"processing the command '%s'", from, to, text, name))
	e.Stats.UnexpectedErrors++
	if !c.Client.Obeyed {
		return
	}
	e.noteMissed(c, text)
	b := e.Config.PropagationErrorBehavior
	if b == configs.PropagationPanic && (c.Client.Link == nil || e.Config.ReplicaReadOnly) ||
		b == configs.PropagationPanicOnReplicas && c.Client.Link != nil && e.Config.ReplicaReadOnly {
		panic(fmt.Sprintf("a %s that obeys its %s cannot run '%s': %s", from, to, name, text))
	}
}

// ReplyError is fail for handlers whose one reply holds several, such as EXEC.
func (c *Call) ReplyError(err error) { c.fail(c, err) }

// protectedAllowed checks enable-debug-command and enable-module-command.
func (e *Engine) protectedAllowed(c *Call) bool {
	option, setting := "enable-debug-command", e.Config.EnableDebugCommand
	if c.Cmd.Name == "module" || (c.Cmd.Parent != nil && c.Cmd.Parent.Name == "module") {
		option, setting = "enable-module-command", e.Config.EnableModuleCommand
	}
	if ProtectedAllowed(setting, c.Client) {
		return true
	}
	name := "DEBUG"
	if option != "enable-debug-command" {
		name = "MODULE"
	}
	return e.reject(c, errProtected(name, option))
}

// controlsTransaction: commands that run at once inside MULTI instead of being queued.
func controlsTransaction(cmd *command.Decl) bool {
	if cmd.Parent != nil {
		return false
	}
	switch cmd.Name {
	case "exec", "discard", "quit", "reset":
		return true
	}
	return false
}

// push opens a call on the stack; pop closes it. The calls are kept, so that no command allocates one.
func (e *Engine) push(cl *session.Client, argv [][]byte) *Call {
	c := &e.calls[e.depth]
	e.depth++
	touched := c.touched[:0]
	*c = Call{} // and then field by field: a literal of them all would be made elsewhere and copied
	c.Call.Front, c.Client, c.Argv, c.Reply = &e.Front, cl, argv, &cl.W
	c.Engine, c.DB, c.touched = e, e.Store.DB(cl.DB), touched
	return c
}

// take makes a call the run of a prepared command.
func (c *Call) take(p *Prepared) {
	c.runs(p.entry)
	c.hash, c.hashed, c.Size = p.hash, p.keyed, p.Size
}

// runs makes a call one of a command; nil is unknown.
func (c *Call) runs(entry *Entry) {
	if entry != nil {
		c.Cmd, c.run, c.flags = &entry.Decl, entry.Run, entry.Flags
	}
}

func (e *Engine) pop() {
	e.depth--
	if invariant.Enabled {
		clear(e.calls[e.depth].touched) // which would keep the arguments
	}
}
