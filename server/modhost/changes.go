//go:build cgo

package modhost

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

// changes applies the engine's change gate, which forbids changes to the data at times such as a write pause, to
// modules. Code that has yet to start waits while the gate is closed. Code that is running has its writes refused. Few
// modules check the result of a write, so the host then replaces their reply by the error.
type changes struct {
	delayed []delayedWork

	// readers counts the blocked commands that modules are working on and that were not admitted as writes. Their clients
	// expect an answer even while writes are paused.
	readers int
	// fromPrimary counts the blocked commands that modules are working on, that may write, and that began on a primary.
	fromPrimary int

	// refusal is the error with which the running module code's last write was refused. It is nil while no module context
	// is open.
	refusal error
	// refusedTo is the module whose write was refused, or nil if that is not known.
	refusedTo *Module
	// warnMs is the earliest time for the next log warning of a refused write.
	warnMs clock.Instant
}

type delayedWork struct {
	serves *task
	run    func()
}

// refusalWarningMs is the least time between two warnings of refused writes.
const refusalWarningMs = 10_000

// begin creates and counts the [task] that tracks a module's blocked command. Call end when the module is done with the
// command.
func (ch *changes) begin(c *engine.Call) *task {
	t := &task{flags: c.Cmd.Flags, onPrimary: !host.engine.States.Any(state.Replica), route: c.Client.Route}
	t.route.Keyed = t.route.Keyed && ownsSlot(t.route.Slot)
	ch.count(t, 1)
	return t
}

func (ch *changes) end(t *task) {
	if t != nil {
		ch.count(t, -1)
	}
}

func (ch *changes) count(t *task, n int) {
	if !t.declaresWrite() {
		ch.readers += n
	}
	if t.mayWrite() && t.onPrimary {
		ch.fromPrimary += n
	}
}

// mayStart reports whether a module's background code may start now. serves is the blocked command that it works for,
// or nil if that is not known. Such code waits while changes to the data are forbidden. But a read or a login must not
// wait for that, so code that may be working for one starts regardless.
func (ch *changes) mayStart(serves *task) bool {
	switch {
	case host.saver.running != nil:
		return false
	case host.engine.Changes.Allows(change.Background):
		return true
	case serves != nil:
		return !serves.declaresWrite()
	}
	return ch.readers > 0
}

// start runs a module's background code now, or later if mayStart does not allow it yet.
func (ch *changes) start(serves *task, run func()) {
	if !ch.mayStart(serves) {
		ch.delayed = append(ch.delayed, delayedWork{serves, run})
		return
	}
	if serves == nil {
		ch.resume() // Callbacks run in the order in which they were posted.
	}
	run()
}

// resume runs the module code that was delayed while changes to the data were forbidden, if it may start now.
func (ch *changes) resume() {
	if len(ch.delayed) == 0 || !ch.mayStart(nil) {
		return
	}
	all := ch.delayed
	ch.delayed = nil
	for _, w := range all {
		if ch.mayStart(w.serves) {
			w.run()
		} else {
			ch.delayed = append(ch.delayed, w)
		}
	}
}

// outdated returns an error if background module code must not write, because it may serve a blocked command whose
// writes this server no longer accepts, as after a demotion. It implements engine.ModuleHooks.Outdated.
func (ch *changes) outdated() error {
	if t := host.threads.serves; t != nil {
		return t.displaced()
	}
	if ch.fromPrimary > 0 && host.engine.States.Any(state.Replica) {
		return engine.ErrRoleChanged
	}
	return nil
}

// mayWrite reports whether module m may write now, and records a refusal. It must precede every write that is not made
// through Call. m may be nil.
func (ch *changes) mayWrite(m *Module) bool {
	if host.frozen() {
		return false
	}
	err := host.access.ChangeRefusal(false)
	if err != nil {
		ch.refused(m, err)
	}
	return err == nil
}

// mayRecord reports whether a command that a module wants replicated is propagated. It is not if the module's write was
// refused. But the module may have changed its own value in place, which cannot be refused; the replicas then need the
// command even while writes are paused.
func (ch *changes) mayRecord(m *Module, to effects.Sinks) bool {
	if ch.refusal != nil {
		return false
	}
	err := host.access.ChangeRefusal(to&effects.ToReplicas != 0)
	if err != nil {
		ch.refused(m, err)
	}
	return err == nil || host.engine.Changes.Allows(change.Message)
}

// refused records that a write of the running module code has not been made, or may be lost.
func (ch *changes) refused(m *Module, err error) {
	if host.entered > 0 {
		ch.refusal, ch.refusedTo = err, m
	}
	if nowMs := host.engine.Now(); nowMs >= ch.warnMs {
		ch.warnMs = nowMs + refusalWarningMs
		log(session.LogWarning, "A write of a module was refused", session.LogErr(err))
	}
}

// blame runs when the module context ctx ends after one of its writes was refused. It fails every command that ctx may
// have been serving, so that their clients are not told of success.
func (ch *changes) blame(ctx *Context) {
	switch {
	case !ctx.opened:
		ch.failCommand(ctx)
	case host.entered > 0, ctx.purpose == forNotification:
		// This callback was triggered by a command, whose reply is handled separately.
	case host.threads.serves != nil:
		ch.fail(host.threads.serves)
	default:
		for _, b := range host.blocked.byClient {
			if ch.refusedTo == nil || b.module == ch.refusedTo {
				ch.fail(b.task)
			}
		}
	}
	if host.entered == 0 {
		ch.refusal, ch.refusedTo = nil, nil
	}
}

func (ch *changes) failCommand(ctx *Context) {
	c, replies := ctx.call, ctx.replies()
	if b := host.blocked.byClient[c.Client]; b != nil {
		ch.fail(b.task)
		return
	}
	if command := (task{flags: c.Cmd.Flags}); command.mayWrite() && replies.wire.len > 0 {
		replies.discard()
		ctx.replyError(ch.refusal)
	}
	if ctx.blocked != nil { // A module's thread may have written the reply.
		ch.fail(ctx.blocked.task)
	}
}

func (ch *changes) fail(t *task) {
	if t != nil && t.mayWrite() {
		t.failure = ch.refusal
	}
}
