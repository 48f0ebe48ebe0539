package engine

import (
	"fmt"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/store"
)

// Replay runs a prepared command of the append-only file for a client that stands for it. It was taken and logged once:
// nothing refuses it now, and it counts as nobody's. Inside MULTI everything waits for EXEC. The error is why the
// command can never run; one that runs and fails is told in the log. One that takes long may have yielded: the next one
// has to wait for LockIdle.
func (e *Engine) Replay(p *Prepared) error {
	switch {
	case p.known && !p.entry.ArityOK(len(p.Argv)):
		return session.ErrArity(&p.entry.Decl)
	case !p.known && p.entry != nil:
		return session.ErrSubcommand(p.entry.FullName, p.Argv[1])
	case !p.known:
		if m := configs.ModuleOfCommand(string(p.Argv[0])); m != nil && !e.Config.HasModule(m) {
			return fmt.Errorf("the command %.64q belongs to a module that is off: %s", p.Argv[0], m.Advice())
		}
		return session.ErrUnknown(p.Argv)
	}
	around := e.Current()
	c := e.push(p.Client, p.Argv)
	defer e.pop()
	c.take(p)
	e.Enter(&c.Call)
	p.Client.LastCommand = c.Cmd.FullName
	if invariant.Enabled {
		e.settle() // the base of the file was loaded before, perhaps beneath DEBUG LOADAOF
		e.checkBegin()
	}
	before := e.pending
	switch {
	case p.Client.Multi != nil && (c.Cmd.Name != "exec" || c.Cmd.Parent != nil):
		e.queue(c)
	case c.Cmd.Flags.Has(command.Yields) && e.mayYield(c):
		if !e.callAside(c) {
			return nil
		}
	default:
		e.callAgain(c)
	}
	// Replicas have had the effects once already.
	e.pending.list, e.pending.wire = e.pending.list[:len(before.list)], e.pending.wire[:len(before.wire)]
	p.Client.W.Buf = p.Client.W.Buf[:0]
	e.finish(c, 0)
	e.Resume(around)
	if e.ClosedForMemory(p.Client) {
		return store.ErrNoMemory
	}
	refusal := e.replayRefusal
	e.replayRefusal = nil
	return refusal
}

// callAgain is call without what others are told of a command.
func (e *Engine) callAgain(c *Call) {
	if e.limited {
		e.prepareMemory(c)
	}
	if err := c.run(c); err != nil {
		e.fail(c, err)
	}
	e.Store.KeepPace()
}

// NewReplayClient makes the client that stands for the append-only file. It is in no list and never waits.
func (e *Engine) NewReplayClient() *session.Client {
	c := &session.Client{Obeyed: true, DenyBlocking: true, Authenticated: true}
	c.CreatedMs, c.ActiveMs = e.NowMs(), e.NowMs()
	return c
}
