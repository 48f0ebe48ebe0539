package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/server/engine/state"
	"valkey/server/snapshot"
	"valkey/store"
)

// NewReplayClient makes the client that replays the append-only file. It is not in the client list, and never blocks.
func (e *Engine) NewReplayClient() *session.Client {
	cl := &session.Client{Replays: true, DenyBlocking: true, Authenticated: true}
	cl.CreatedMs, cl.ActiveMs = e.Now(), e.Now()
	return cl
}

func replaysAOF(cl *session.Client) bool { return cl.Replays && cl.Link == nil }

// FromAOF reports whether the call is a command of the append-only file.
func (c *Call) FromAOF() bool { return replaysAOF(c.Client) }

// CheckDB returns ErrDBIndex unless db is a valid database number. In the append-only file, a number that is too high
// also aborts the load, as the commands that follow would change the wrong keys.
func (c *Call) CheckDB(db int) error {
	if db >= 0 && db < c.Store.Databases() {
		return nil
	}
	if db >= 0 && c.FromAOF() {
		c.engine.replayRefusal = snapshot.TooFewDatabases(c.Store, db)
	}
	return ErrDBIndex
}

// EndLoad aborts the load of the append-only file with the error why after this call, if the call comes from that file.
func (c *Call) EndLoad(why error) {
	if c.FromAOF() {
		c.engine.replayRefusal = why
	}
}

// Replay runs a prepared command of the append-only file, without statistics or effects. Inside MULTI every command is
// queued for EXEC. A returned error aborts the load; a command that runs and fails is only logged. A slow script may
// have yielded when Replay returns, so the caller takes the lock for the next command with LockIdle.
func (e *Engine) Replay(p *Prepared) error {
	cl, outer := p.Client, e.Front.Current()
	c := e.push(cl, p.Argv)
	defer e.pop()
	c.take(p)
	refusal := e.admitNow(c, FromAOF).Err
	if refusal == nil {
		e.Front.Enter(&c.Call)
		if !e.replayAdmitted(c) {
			return nil
		}
		e.Front.Resume(outer)
		refusal, e.replayRefusal = e.replayRefusal, nil
	}
	if e.ClosedForMemory(cl) {
		return store.ErrNoMemory
	}
	return refusal
}

// replayAdmitted runs or queues an admitted command of the append-only file. It returns false if the command has
// yielded.
func (e *Engine) replayAdmitted(c *Call) bool {
	cl := c.Client
	cl.LastCommand = c.Cmd.FullName
	if invariant.Enabled {
		// Tell the write audit that the writes which loaded the AOF's base, perhaps under DEBUG LOADAOF, were legitimate.
		e.audit.Accept()
		e.beginContract()
	}
	outerEffects := e.Effects.Count()
	switch {
	case cl.Multi != nil && !c.Cmd.Is("exec"):
		e.queue(c)
	case c.Cmd.Flags.Has(command.Yields) && e.mayYield(c):
		if !e.callOnCoroutine(c) {
			return false
		}
	default:
		e.callReplayed(c)
	}
	e.Effects.Truncate(outerEffects) // Drop the command's effects: the replicas have already received them.
	cl.W.Buf = cl.W.Buf[:0]
	e.finish(c, 0)
	return true
}

// callReplayed is Engine.call without MONITOR, tracking, statistics and the effect.
func (e *Engine) callReplayed(c *Call) {
	if err := c.run(c); err != nil {
		e.fail(c, err)
	}
	if e.States.Any(state.ModuleWork) {
		e.moduleAccess.hooks.AfterHandler(c)
	}
	e.Store.KeepPace()
}
