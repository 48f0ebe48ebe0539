package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/engine/waiting"
)

// sliceBytes is what a slice header costs, for the accounting of client memory.
const sliceBytes = 24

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
		argv, n, release := waiting.KeepArgv(&c.Call, !cl.Replays) // a primary's stream keeps a request only while it waits
		tx.Queue = append(tx.Queue, session.Queued{Argv: argv})
		if release != nil {
			tx.Releases = append(tx.Releases, release)
		}
		cl.QueuedBytes += n + len(argv)*sliceBytes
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

// abortExec answers an EXEC that admission has refused.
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
	tx := *cl.Multi // the client may be disconnected while a script has yielded
	cl.Multi.Releases = nil
	defer tx.Forget()
	e.Watches.Unwatch(cl)
	cl.DenyBlocking = true
	mark := len(c.Reply.Buf)
	c.Reply.Array(len(tx.Queue))
	for i := range tx.Queue {
		e.execQueued(cl, tx.Queue[i].Argv)
		if !c.Reply.Spill() && !cl.CloseASAP { // the writes have to run, so only the connection can be given up
			e.Front.Host.Log(session.LogWarning, "No memory for the replies of a transaction; closing "+e.Front.ClientForLog(cl))
			cl.Kill()
		}
		e.Front.OutputGrew(cl)
		if cl.CloseASAP || cl.Replays {
			c.Reply.Cut(mark) // the reply has no reader
		}
		if cl.Replays && cl.CloseASAP { // after a failed SELECT, the rest would overwrite the keys of another database
			break
		}
	}
	cl.DenyBlocking = false
	e.discard(cl)
	c.NoEffect()
	return nil
}

// execQueued runs one command of a transaction. All of them see the time at which EXEC began.
func (e *Engine) execQueued(cl *session.Client, argv [][]byte) {
	c := e.push(cl, argv)
	defer e.pop()
	c.bind(e.Cmds.Lookup(argv))
	c.StartNs, c.inExec = e.Front.LastNs, true
	if !c.known || c.flags.Has(command.OfModule) && !c.Cmd.ArityOK(len(argv)) { // the transaction has unloaded a module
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
