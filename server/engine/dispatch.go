package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/server/engine/effects"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Execute runs one prepared command, or refuses, queues or postpones it. The reply is in Client.W afterwards, unless
// the client now waits (Client.Block) or is being closed (Client.CloseASAP).
func (e *Engine) Execute(p *Prepared) {
	if !e.Busy() || !e.passToSuspended(p) {
		e.dispatch(p)
	}
	if e.Waiting.AnyReady() && !e.Busy() {
		e.Waiting.ServeReady(e.retry)
	}
}

func (e *Engine) dispatch(p *Prepared) {
	if e.States.Any(state.ModuleWatches) && !p.filtered {
		p.Argv = e.moduleAccess.hooks.Filter(p.Client, p.Argv)
		p.refresh(e.Cmds)
	} else if p.outdated() {
		p.refresh(e.Cmds)
	}
	cl := p.Client
	c := e.push(cl, p.Argv)
	defer e.pop()
	c.take(p)
	e.Front.Enter(&c.Call)
	// The command is being rerun after a wait. If it waited for background work, all its runs count as one call.
	if p.filtered {
		past := e.Waiting.PastOf(cl)
		c.StartNs -= past.Ns
		c.pastBytes = past.RequestBytes
	}
	c.mark = len(c.Reply.Buf)
	cl.BytesIn += uint64(p.Size)
	if c.known {
		cl.LastCommand = c.Cmd.FullName
	}
	if cl.CrashProtected() && !c.flags.Has(command.Fast) {
		cl.Kept.Protection.Begins()
	}
	v := e.admit(c, originOf(cl))
	if c.isWatched() && v.action == proceed && !e.Busy() {
		e.activity.begin(c)
	}
	switch {
	case v.action != proceed:
		e.turnAway(c, v)
	case c.Queueing():
		e.queue(c)
	case c.flags.Has(command.Yields) && e.mayYield(c):
		if !e.callOnCoroutine(c) {
			return // The command has yielded, and resume will finish it.
		}
	default:
		e.call(c)
	}
	e.finish(c, c.mark)
}

// rerun executes a command that has been postponed or deferred. It is a waiting.Run.
func (e *Engine) rerun(cl *session.Client, argv [][]byte) {
	p := Prepared{Client: cl, Argv: argv, filtered: true}
	p.entry, p.known = e.Cmds.Lookup(argv)
	e.Execute(&p)
}

// retry runs the command of a client that blocks for keys. It is a waiting.Retry.
func (e *Engine) retry(cl *session.Client) {
	if cl.HasAbandonedWait() {
		e.Waiting.Abandon(cl)
		return
	}
	b := cl.Block
	c := e.push(cl, b.Argv)
	defer e.pop()
	c.bind(e.Cmds.Lookup(b.Argv))
	c.retry = true
	c.mark = len(c.Reply.Buf)
	c.muted = effects.Sinks(b.Muted)
	e.Front.Enter(&c.Call)
	cl.Block = nil
	v := e.admit(c, FromRetry)
	if v.action == proceed {
		e.call(c)
	}
	if c.blockedAgain {
		e.Waiting.Requeue(cl, b)
		e.finish(c, c.mark)
		return
	}
	e.Waiting.Remove(cl, b)
	if v.action != proceed {
		e.turnAway(c, v)
	}
	e.finish(c, c.mark)
	cl.Wake()
}

// call runs the handler of an admitted command, and then deals with the error reply, MONITOR, client tracking,
// statistics, and propagation to the replicas and the AOF.
func (e *Engine) call(c *Call) {
	mark := len(c.Reply.Buf)
	before := c.Reply.Len()
	dirty := e.Keyspace.Dirty()
	c.mark = mark
	if invariant.Enabled {
		e.beginContract()
	}
	if c.Size >= prefaultMin {
		c.prefault()
	}
	if e.States.Any(state.ModuleExpiry) {
		e.moduleAccess.expireAhead(c)
	}
	err := c.run(c)
	e.Store.KeepPace()
	if c.Reply.Refused {
		c.Reply.Cut(mark)
		err = ErrNoMemory
	}
	if err != nil {
		invariant.Check(len(c.Reply.Buf) == mark, "engine: %s wrote a reply and returned %v", c.Cmd.FullName, err)
		e.fail(c, err)
	}
	if invariant.Enabled {
		c.checkContract(mark)
	}
	if e.States.Any(state.ModuleWork) {
		e.moduleAccess.hooks.AfterHandler(c)
	}
	if e.Monitors.Any() && c.monitored() {
		e.Monitors.Feed(&c.Call, c.inLua())
	}
	if e.Front.Trackers.Known > 0 && c.Cmd.Flags.Has(command.Readonly) {
		e.Tracking.Remember(&c.Call)
	}
	if c.Client.Block != nil || c.blockedAgain {
		return // A blocked command is counted in the statistics when it is answered.
	}
	e.Front.LastNs = e.Front.Monotonic()
	requestBytes := e.calls[0].Size + e.calls[0].pastBytes
	e.Metrics.Record(&c.Call, c.Caller(), e.Front.LastNs-c.StartNs, requestBytes, c.Reply.Len()-before)
	if c.changed && !c.ownEffects && e.Effects.Wanted() {
		c.recordItself(effects.ToAll)
	}
	if e.States.Any(state.ModuleWatches) {
		e.moduleAccess.hooks.Ran(c, e.Front.LastNs-c.StartNs, max(e.Keyspace.Dirty()-dirty, 0))
	}
}

// monitored reports whether MONITOR shows the call after this run. A blocking command is shown only after its first
// run, and a command deferred to a task only after the run in which it takes effect.
func (c *Call) monitored() bool {
	deferred := c.Client.Block != nil && c.Client.Block.Kind == session.BlockTask
	return !c.retry && !c.answers && !deferred && c.Cmd.Flags&(command.SkipMonitor|command.Admin) == 0
}

// finish ends a client's command: it propagates its writes to the replicas and the AOF, and notifies the observers. The
// reply begins at index mark of the client's buffer.
func (e *Engine) finish(c *Call, mark int) {
	cl, before := c.Client, e.History.Offset()
	if e.States.Any(state.ModuleWork) {
		e.moduleAccess.hooks.BeforePropagation()
	}
	// A command that comes across expired keys while scanning propagates each deletion separately, outside a transaction,
	// as background expiry would.
	effectBytes := e.Effects.Propagate(!c.flags.Has(command.TouchesArbitraryKeys))
	streamed := e.History.Offset() != before
	if streamed {
		cl.WriteOffset = e.History.Offset()
		if c.Cmd != nil && !IsSentinelHello(c) {
			cl.WriteMs = e.Now()
		}
	}
	if e.Observers.WantCommands() {
		done := &e.completion
		done.Client = cl
		done.Cmd = c.Cmd
		done.Ns = e.Front.LastNs - c.StartNs
		done.RequestBytes = c.Size
		done.ReplyAt, done.ReplyEnd = mark+c.replyShift, len(cl.W.Buf)+c.replyShift
		done.ReplyBytes = observe.ReplyBytes(cl, mark)
		done.EffectBytes = effectBytes
		done.Streamed = streamed
		e.Observers.Finished(done)
	}
	e.Front.Leave(&c.Call, mark)
	if cl.Replica != nil {
		e.closeIfReplied(cl, mark)
	}
	e.activity.endCall(cl)
	if cl.CrashProtected() && !e.suspended.finishing {
		cl.Kept.Protection.Finished()
	}
}

// turnAway handles a client's command that the admission checks have not let run: v is any verdict other than Proceed.
func (e *Engine) turnAway(c *Call, v Verdict) {
	switch v.action {
	case refuse, redirect:
		e.reject(c, v)
	case wait:
		e.Waiting.Postpone(&c.Call, v.line)
		c.Client.Block.Strict, c.Client.Block.Droppable = v.owed, v.droppable
	case waitForUnlock:
		e.Waiting.AwaitUnlock(&c.Call)
	case proceed, drop:
	}
}

// reject answers a command that never ran. A refusal inside MULTI makes the transaction fail.
func (e *Engine) reject(c *Call, v Verdict) {
	cl := c.Client
	if tx := cl.Multi; tx != nil {
		tx.Dirty = true
		tx.Forget()
		cl.QueuedBytes = 0
	}
	if c.Cmd != nil {
		e.Metrics.CountRejected(c.Cmd)
	}
	if e.States.Any(state.ModuleWatches) {
		e.moduleAccess.hooks.Refused(c, v.err)
	}
	switch {
	case cl.Dismissed() && c.WaitsAlone():
		// Close without an error reply: workers reconnect after a close, but some exit on an error.
		cl.CloseAfter = true
	case c.Cmd == nil || !c.Cmd.Is("exec"):
		e.fail(c, v.err)
	case v.action == redirect: // No EXECABORT prefix here: clients must be able to parse the redirection.
		e.discard(cl)
		e.fail(c, v.err)
	default:
		e.abortExec(c, v.err)
	}
}

// fail writes an error reply and counts it.
func (e *Engine) fail(c *Call, err error) {
	cl := c.Client
	if cl.Internal { // The error is counted only if the module passes it on to a client.
		c.Failed = true
		c.Reply.Error(err.Error())
		return
	}
	e.Front.Fail(&c.Call, err)
	e.Observers.Failed(cl, c.Cmd, err)
	replicationLink := cl.Replays && cl.SlotLink != session.SlotImport || cl.IsReplica()
	if replicationLink && !c.isNested() && !e.ClosedForMemory(cl) {
		e.reportUnexpected(c, err.Error())
	}
}

// callStack holds the running calls, outermost first. They are reused, so that no command allocates one.
type callStack [callDepthMax]Call

func (e *Engine) newStack() *callStack {
	calls := new(callStack)
	for i := range calls {
		calls[i] = Call{Config: e.Config, Store: e.Store, Stats: e.Stats, Rand: e.Rand, Server: &e.Parts, engine: e}
	}
	return calls
}

// push opens a call on the stack, and pop closes it.
func (e *Engine) push(cl *session.Client, argv [][]byte) *Call {
	c := &e.calls[e.depth]
	e.depth++
	e.Effects.Hold()
	// Zero and then set field by field, as a struct literal would be built elsewhere and copied.
	c.Call, c.frame = session.Call{}, frame{}
	c.Front = &e.Front
	c.Client = cl
	c.Argv = argv
	c.Reply = &cl.W
	c.DB = e.Store.DB(cl.DB)
	return c
}

func (e *Engine) pop() {
	e.depth--
	e.Effects.Release()
	if invariant.Enabled {
		c := &e.calls[e.depth]
		clear(c.touched) // Stale entries would keep the arguments from being garbage collected.
		c.touched = c.touched[:0]
	}
}

// take binds a call to a prepared command.
func (c *Call) take(p *Prepared) {
	c.bind(p.entry, p.known)
	c.hash = p.hash
	c.hashed = p.keyed
	c.Size = p.Size
}

// bind binds a call to the result of a lookup in the command table.
func (c *Call) bind(entry *Entry, known bool) {
	if entry != nil {
		c.Cmd = &entry.Decl
		c.run = entry.Run
		c.flags = entry.Flags
		c.known = known
	}
}
