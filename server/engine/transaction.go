package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/engine/waiting"
)

const (
	// queuedArgumentBytes is the overhead that is counted for each queued argument, as in Valkey.
	queuedArgumentBytes = 8
	// largeQueue is the size in bytes at or above which EXEC updates the client's memory count as soon as the queue has
	// run. Otherwise the pipeline's next command would evict keys to make room for both the freed queue and the data that
	// it has become.
	largeQueue = 64 << 10
)

// BeginMulti opens a transaction.
func (c *Call) BeginMulti() {
	c.Client.Multi = &session.Transaction{DB: c.Client.DB}
	c.Client.MultiUsed = true
}

// Queueing reports whether the command, once admitted, is queued for EXEC instead of being run.
func (c *Call) Queueing() bool { return c.Client.Multi != nil && c.queuedInMulti() }

func (c *Call) queuedInMulti() bool {
	cmd := c.Cmd
	controls := cmd.Is("exec") || cmd.Is("discard") || cmd.Is("quit") || cmd.Is("reset")
	return !controls && !c.inExec
}

// runsQueue reports whether the call is the EXEC of an open transaction.
func (c *Call) runsQueue() bool { return c.Client.Multi != nil && c.Cmd.Is("exec") }

// hasConditions reports whether the call is an EXEC that reads keys itself, before its queue runs.
func (c *Call) hasConditions() bool { return len(c.Argv) > 1 && c.runsQueue() }

// queue keeps a command for EXEC.
func (e *Engine) queue(c *Call) {
	cl, tx := c.Client, c.Client.Multi
	if !tx.Dirty && !cl.DirtyCAS {
		if !e.enqueue(c) {
			e.warnStarved()
			e.reject(c, Refuse(ErrNoMemory))
			return
		}
		cl.QueuedBytes += session.ArgvBytes(c.Argv) + len(c.Argv)*queuedArgumentBytes
		tx.Add(uint64(c.flags))
		if db, ok := selected(c); ok {
			tx.DB = db
		}
		if int64(cl.QueuedBytes) > e.Config.ClientQueryBufferLimit && !cl.Replays {
			e.Front.CloseForQuery(cl)
			return
		}
	}
	c.Reply.Simple("QUEUED")
}

// enqueue adds the command to the transaction's queue, and returns false if the process has no memory for it. A replay
// client's command is queued regardless, as it must not be skipped.
func (e *Engine) enqueue(c *Call) bool {
	queue := &c.Client.Multi.Queue
	if release := waiting.Retain(&c.Call); release != nil {
		queue.PushInPlace(c.Argv, release)
		return true
	}
	if c.Client.Replays {
		return queue.Push(c.Argv, e.Memory.TakeAnyway)
	}
	return queue.Push(c.Argv, e.Memory.Take)
}

// selected is the database that a queued SELECT will change to.
func selected(c *Call) (db int, ok bool) {
	if !c.Cmd.Is("select") {
		return 0, false
	}
	n, ok := integer.Parse(c.Argv[1])
	return int(n), ok && n >= 0 && n < int64(c.Store.Databases())
}

// Discard ends the client's transaction and its watches without running anything.
func (c *Call) Discard() { c.engine.discard(c.Client) }

func (e *Engine) discard(cl *session.Client) {
	if cl.Multi != nil {
		cl.Multi.Forget()
	}
	cl.Multi = nil
	cl.QueuedBytes = 0
	cl.DirtyCAS = false
	e.Watches.Unwatch(cl)
}

// abortExec discards the transaction and answers an EXEC that the pre-execution checks have refused with err.
func (e *Engine) abortExec(c *Call, err error) {
	e.discard(c.Client)
	text := errExecRefused(err).Error()
	c.Reply.Error(text)
	e.Stats.CountError(text)
	c.ShowMonitors()
}

// Exec runs the transaction: all of it, or nothing if a command was refused when queued, a watched key has changed, or
// the call's conditions do not hold.
func (c *Call) Exec(conditionsHold func(*Call) (bool, error)) error {
	e, cl := c.engine, c.Client
	switch {
	case cl.Multi == nil:
		return ErrExecAlone
	case cl.Multi.Dirty:
		e.discard(cl)
		return ErrExecAbort
	case cl.DirtyCAS || e.Watches.AnyExpired(cl):
		e.discard(cl)
		c.Reply.NullArray()
		return nil
	}
	if holds, err := conditionsHold(c); !holds {
		e.discard(cl)
		if err != nil {
			return errExecRefused(err)
		}
		c.Reply.NullArray()
		return nil
	}
	if !c.affordsEffects() {
		e.discard(cl)
		e.warnStarved()
		return errExecRefused(ErrNoMemory)
	}
	e.Watches.Unwatch(cl)
	large := cl.QueuedBytes >= largeQueue
	cl.DenyBlocking = true
	c.runQueue()
	cl.DenyBlocking = false
	e.discard(cl)
	if large {
		e.Front.AccountMemory(cl)
	}
	c.NoEffect()
	return nil
}

// spillsEffects reports whether the transaction's writes may be propagated while it is still running. That requires
// that nothing can come between them: no other client's writes, and no change of their destinations (the AOF and the
// replication stream).
func (c *Call) spillsEffects() bool {
	e, cl := c.engine, c.Client
	return e.depth == 1 && e.moduleAccess == nil && !replaysAOF(cl) &&
		command.Flag(cl.Multi.Flags)&(command.Admin|command.Yields) == 0
}

// affordsEffects reports whether the process has the memory to propagate the writes of a large transaction, which
// cannot stop halfway. It assumes one copy of the queued commands in each buffer that will hold them: the AOF's, the
// replication stream's and the engine's effect log.
func (c *Call) affordsEffects() bool {
	e, cl := c.engine, c.Client
	if cl.QueuedBytes < largeQueue || cl.Replays || !command.Flag(cl.Multi.Flags).Has(command.Write) {
		return true
	}
	n := 0
	for _, waits := range [...]bool{
		e.Effects.AOF() != nil, len(e.Repl.Replicas()) > 0, e.Effects.Wanted() && !c.spillsEffects(),
	} {
		if waits {
			n += cl.QueuedBytes
		}
	}
	return n == 0 || e.Memory.CanAllocate(n)
}

// runQueue runs the queued commands, and writes the array of their replies.
func (c *Call) runQueue() {
	e, cl := c.engine, c.Client
	queue := cl.Multi.Queue // Take over the queue, as the client may be disconnected while a script has yielded.
	cl.Multi.Queue = session.Queue{}
	spills := c.spillsEffects()
	mark := len(c.Reply.Buf)
	c.Reply.Array(cl.Multi.Len)
	for argv := range queue.Drain {
		e.execQueued(cl, argv)
		if spills {
			e.Effects.Spill()
		}
		// There is no memory for the reply. The writes must still run, so close the connection.
		if !c.Reply.Spill() && !cl.CloseASAP {
			e.Front.CloseForMemory(cl)
		}
		e.Front.OutputGrew(cl)
		if cl.CloseASAP || cl.Replays {
			c.Reply.Cut(mark) // The reply will never be read.
		}
		// A command from the primary or the AOF has failed, so stop: if it was a SELECT, the remaining commands would
		// overwrite the keys of another database.
		if cl.Replays && cl.CloseASAP {
			break
		}
	}
}

// execQueued runs one command of a transaction. All of them see the time at which EXEC began.
func (e *Engine) execQueued(cl *session.Client, argv [][]byte) {
	c := e.push(cl, argv)
	defer e.pop()
	c.bind(e.Cmds.Lookup(argv))
	c.StartNs, c.inExec = e.Front.LastNs, true
	// The command can be unknown or changed by now if an earlier command of the transaction has unloaded a module.
	if !c.known || c.flags.Has(command.OfModule) && !c.Cmd.ArityOK(len(argv)) {
		e.fail(c, session.ErrUnknown(argv))
		return
	}
	if err := e.admitNow(c, FromExec).Err; err != nil {
		e.fail(c, err)
		return
	}
	if replaysAOF(cl) {
		e.callReplayed(c)
	} else {
		e.call(c)
	}
}

// InExec reports whether a transaction is being executed.
func (e *Engine) InExec() bool {
	c := e.Front.Current()
	return c != nil && c.Client.DenyBlocking
}
