//go:build cgo

package modhost

import (
	"unsafe"

	"valkey/server/engine"
)

// promise tracks a command that a module has run with Call, and that has blocked. It lives until the command has ended
// and the module has freed the reply.
type promise struct {
	handle
	module *Module
	// caller is nil once the command has ended.
	caller  *engine.Caller
	options letters
	freed   bool

	handler callback
	data    unsafe.Pointer
}

func newPromise(m *Module, caller *engine.Caller, options letters) *promise {
	p := &promise{module: m, caller: caller, options: options}
	p.handle = newHandle(p)
	host.blocked.hold(m)
	p.await()
	return p
}

// await arranges for [promise.keep] to pass the reply to the module when the blocked command's wait ends. That happens
// in one transaction with the command or, if the wait timed out, at the end of the batch.
func (p *promise) await() {
	p.caller.Client().Block.OnEnd = func() {
		host.notifications.addJob(p.module, p.keep)
		host.mailbox.post(host.notifications.deliverIdle)
	}
}

// keep fulfils the promise: it passes the reply to the module's handler.
func (p *promise) keep() {
	if p.caller == nil {
		return
	}
	cl := p.caller.Client()
	if cl.Block != nil { // A pause has postponed the command.
		p.await()
		return
	}
	if p.handler.exists() {
		ctx := host.enter(p.module, nil)
		ctx.db = cl.DB
		reply := newCallReply(nil, cl.W.Buf, p.options.has(callExactTypes))
		p.handler.call(ctx.word(), uintptr(unsafe.Pointer(reply)), uintptr(p.data))
		ctx.leave()
	}
	p.end()
}

func (p *promise) end() {
	host.releaseCaller(p.caller)
	host.blocked.release(p.module)
	p.caller = nil
	if p.freed {
		p.release()
	}
}

func forCAwaitPromise(p *promise, handler callback, data unsafe.Pointer) {
	p.handler, p.data = handler, data
}

func forCAbortPromise(p *promise, data *unsafe.Pointer) error {
	if p.caller == nil || p.caller.Client().Block == nil {
		return errFailed
	}
	setOptional(data, p.data)
	p.end()
	return nil
}

func forCReleasePromise(p *promise) {
	p.freed = true
	if p.caller == nil {
		p.release()
	}
}
