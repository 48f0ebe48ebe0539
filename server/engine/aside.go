package engine

import (
	"iter"
	"runtime/debug"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// aside is the command that lets others be served in its middle. It runs on a coroutine, whose stack stays as it is
// while the loop does something else. There is one at a time: meanwhile no other command that might yield is let in.
type aside struct {
	next  func() (struct{}, bool)
	yield func(struct{}) bool
	on    bool  // the coroutine is running
	call  *Call // that it runs, nil if none

	busy  error // what others are answered
	block session.Block
	said  []byte   // for the client, see Converse
	waits bool     // for the client's next command
	heard [][]byte // that command
	state state    // the command's while others run, and theirs while it does
}

// state is what belongs to the command that is executing.
type state struct {
	calls   *[callDepthMax]Call
	depth   int
	pending effects
	clock   session.Clock
	current *session.Call
	reply   resp.Writer
}

// Busy reports whether a command has yielded. Until it has ended, the data is in the middle of a change: nothing may
// expire, be evicted, be saved, or come from a primary.
func (e *Engine) Busy() bool { return e.gates&GateBusy != 0 }

// BusyError is what others are answered while a command has yielded, else nil.
func (e *Engine) BusyError() error {
	if !e.Busy() {
		return nil
	}
	return e.aside.busy
}

// Yield lets the loop attend to others in the middle of a command that declares so. They are refused with an error,
// except for commands that are permitted then (command.AllowBusy). The time does not move for the data, and the
// arguments are at another place afterwards: c.Argv has them. Where nobody can be let in, as below DEBUG LOADAOF, Yield
// returns at once.
func (e *Engine) Yield(busy error) {
	if a := &e.aside; a.on {
		a.busy = busy
		a.yield(struct{}{})
	}
}

// TimeUs is the time as TIME tells it, in Unix microseconds. It stands still within a command until that has yielded,
// and moves with the others' from then on, as in Valkey: a script that waits for a time would otherwise never end.
func (e *Engine) TimeUs() int64 {
	if e.aside.on && e.Busy() {
		return e.aside.state.clock.NowUs()
	}
	return e.NowUs()
}

// Converse sends the client a reply in the middle of its command. With wait it yields until the client's next command
// comes, which is not executed but given back; nil: the client is gone, or is waited for no longer.
func (e *Engine) Converse(reply []byte, wait bool, busy error) [][]byte {
	a := &e.aside
	a.said, a.waits, a.heard = reply, wait, nil
	e.Yield(busy)
	return a.heard
}

// hear gives a command to the one that waits for it, if there is one and it is of the same client.
func (e *Engine) hear(p *Prepared) bool {
	a := &e.aside
	if !a.waits || a.call.Client != p.Client {
		return false
	}
	a.heard, _ = session.CopyArgv(p.Argv)
	a.waits = false
	e.resumeAside()
	return true
}

// StopWaiting has a command that waits for its client go on without it.
func (e *Engine) StopWaiting() { e.aside.waits = false }

// mayYield reports whether a command is worth the coroutine: EXEC only if it runs one that is.
func (e *Engine) mayYield(c *Call) bool {
	if e.depth > 1 || e.Busy() {
		return false
	}
	return !isTop(c.Cmd, "exec") || c.Client.Multi != nil && command.Flag(c.Client.Multi.Flags).Has(command.Yields)
}

// callAside is call for a command that may yield. It reports whether the command has ended.
func (e *Engine) callAside(c *Call) bool {
	a := &e.aside
	if a.next == nil {
		a.next, _ = iter.Pull(e.work)
	}
	a.call = c
	if a.step() {
		return true
	}
	cl := c.Client
	c.keepTouched()
	c.Argv, cl.ArgvBytes = session.CopyArgv(c.Argv)
	a.block = session.Block{Kind: session.BlockYield, Argv: c.Argv, StartedNs: c.StartNs}
	a.state = state{calls: new([callDepthMax]Call), depth: 1, clock: e.Clock, reply: cl.W.Split(c.mark)}
	e.SetGate(GateBusy, true)
	e.leaveAside(cl)
	return false
}

// work is the coroutine. It is kept for the life of the engine.
func (e *Engine) work(yield func(struct{}) bool) {
	debug.SetPanicOnFault(true) // as the loops do
	a := &e.aside
	a.yield = yield
	for {
		if cl := a.call.Client; cl.Obeyed && cl.Link == nil {
			e.callAgain(a.call)
		} else {
			e.call(a.call)
		}
		a.call = nil
		if !yield(struct{}{}) {
			return
		}
	}
}

// step runs the coroutine until its command has ended, which it reports, or yields.
func (a *aside) step() bool {
	a.on = true
	a.next()
	a.on = false
	return a.call == nil
}

// resumeAside lets the command that has yielded go on.
func (e *Engine) resumeAside() {
	a := &e.aside
	c := a.call
	cl := c.Client
	cl.Block = nil
	e.exchange(cl)
	e.settle()
	if !a.step() {
		e.leaveAside(cl)
		return
	}
	e.finish(c, c.mark)
	e.pop()
	e.exchange(cl)
	cl.W.Join(&a.state.reply, c.mark)
	a.state = state{}
	e.EndAside()
	e.wake(cl)
}

// leaveAside gives the engine back to the others.
func (e *Engine) leaveAside(cl *session.Client) {
	a := &e.aside
	e.exchange(cl)
	if !a.waits {
		cl.Block = &a.block
	}
	if len(a.said) > 0 {
		cl.W.Raw(a.said)
		a.said = nil
		e.wake(cl)
	}
	e.LastNs = e.Monotonic()
}

// exchange puts the state of the command in the place of the others', or the other way round.
func (e *Engine) exchange(cl *session.Client) {
	s, current := &e.aside.state, e.Current()
	e.calls, s.calls = s.calls, e.calls
	e.depth, s.depth = s.depth, e.depth
	e.pending, s.pending = s.pending, e.pending
	e.Clock, s.clock = s.clock, e.Clock
	cl.W, s.reply = s.reply, cl.W
	e.Resume(s.current)
	s.current = current
	e.Store.SetClock(e.NowMs())
}

// EndAside has the others go on as if no command had yielded. What it had not done by then it will not do: the server
// calls it at its own end.
func (e *Engine) EndAside() {
	e.SetGate(GateBusy, false)
	e.blocked.resumeAll = true // the primary's commands were held back
	e.idle.Broadcast()
}

// LockIdle takes the engine lock when no command has yielded: what is not a client's waits for its end.
func (e *Engine) LockIdle() {
	e.Lock()
	for e.Busy() {
		e.idle.Wait()
	}
}
