//go:build cgo

package modhost

// #include "abi.h"
import "C"

import (
	"syscall"
	"unsafe"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Context is what a module passes to most functions: which module it is, and on whose behalf it runs. A callback gets
// one for its duration. A thread-safe context lives until the module frees it, and reaches the engine only while the
// module holds the lock.
type Context struct {
	c    *C.vm_ctx
	self handle
	// own is the context's internal client, used when it acts for no connection. An engine.Call begun by [Context.open]
	// also runs as this client.
	own  session.Client
	args stringList
	// keys lists the open keys. Automatic memory closes them when the context ends.
	keys []*Key
	contextState
}

// contextState is the part of a Context that is reset when the context is reused.
type contextState struct {
	// module is nil in a thread-safe context that was made without one, and in the host's own contexts.
	module  *Module
	purpose purpose
	client  *session.Client
	db      int
	// user is the user set by SetContextUser, or nil. A Call with ACL checks uses this user instead of the client's.
	user *acl.User

	// call is the client's command, or the call that the context has opened. It is nil in a thread-safe context.
	call *engine.Call
	// opened is true if the context itself began the engine.Call in the call field, and so has to close it.
	opened bool
	// origin is the command that may be blocked: the context's own, or the one that has caused an event. It may be nil.
	origin *engine.Call

	// blocked is the blocked client that the context answers or works for, or nil.
	blocked *BlockedClient
	// readyKey is the key that has woken the blocked client. It is nil outside a retry.
	readyKey *String

	// positions is nil unless the command's function is being asked for its keys or channels.
	positions *positions
	// attempt is the login attempt that an auth callback is deciding on, or nil.
	attempt *attempt
}

// purpose says why a module's code is running.
type purpose uint8

const (
	forCallback purpose = iota
	forCommand
	forReply   // The code replies to a client that was blocked.
	forTimeout // The code answers a blocked client whose wait has timed out.
	forNotification
	forThread
)

// newContext allocates a Context and its C counterpart. It does not need the engine lock.
func newContext() *Context {
	ctx := &Context{c: cNew[C.vm_ctx]()}
	ctx.self = newHandle(ctx)
	ctx.c.get_api, ctx.c.handle = C.vm_GetApi, C.uintptr_t(ctx.self.word())
	ctx.own = session.Client{Internal: true, Authenticated: true, DenyBlocking: true}
	ctx.own.W.Proto = 2
	return ctx
}

func (h *Host) takeContext(m *Module) (ctx *Context) {
	if last := len(h.contexts) - 1; last >= 0 {
		ctx, h.contexts = h.contexts[last], h.contexts[:last]
	} else {
		ctx = newContext()
	}
	ctx.module = m
	return ctx
}

// enter returns a context for a callback of m, valid until leave. The context acts for cl, or if cl is nil for the
// server, in database 0. Its replies are dropped.
func (h *Host) enter(m *Module, cl *session.Client) *Context {
	ctx := h.takeContext(m)
	h.entered++
	if cl == nil {
		cl, ctx.own.Replays = &ctx.own, false
	}
	ctx.client, ctx.db = cl, cl.DB
	ctx.open()
	return ctx
}

// enterCommand is enter for code that answers the command c, so its replies go to the client.
func (h *Host) enterCommand(m *Module, c *engine.Call, p purpose) *Context {
	ctx := h.takeContext(m)
	h.entered++
	ctx.purpose = p
	ctx.client = c.Client
	ctx.db = c.Client.DB
	ctx.call = c
	ctx.origin = c
	ctx.c.out = &ctx.c.own
	ctx.c.own.proto = C.int(c.Reply.Proto)
	c.NoEffect() // A module's command is not replicated automatically; the module asks for that itself.
	return ctx
}

// open begins an engine.Call that has no command, through which the context's callback reaches the engine.
func (ctx *Context) open() {
	ctx.own.Replays = ctx.client != &ctx.own && ctx.client.Replays
	ctx.call, ctx.opened = host.access.Open(&ctx.own), true
}

// close ends the engine.Call that [Context.open] has begun.
func (ctx *Context) close() {
	host.access.Close(ctx.call)
	ctx.call, ctx.opened = nil, false
}

// leave ends a context of enter or enterCommand.
func (ctx *Context) leave() {
	ctx.collect()
	host.entered--
	if host.changes.refusal != nil {
		host.changes.blame(ctx)
	}
	if ctx.opened {
		ctx.close()
	} else {
		ctx.replies().moveTo(ctx.module, ctx.call)
		ctx.client.DB = ctx.db
	}
	ctx.recycle()
}

// recycle undoes takeContext.
func (ctx *Context) recycle() {
	ctx.c.out, ctx.contextState = nil, contextState{}
	host.contexts = append(host.contexts, ctx)
}

// collect releases the context's automatic memory (see the API's AutoMemory): keys, strings and pool allocations.
func (ctx *Context) collect() {
	for len(ctx.keys) > 0 {
		k := ctx.keys[len(ctx.keys)-1]
		if ctx.c.auto_memory != 0 {
			apiCloseKey(k)
		} else {
			k.syncView()
			k.disown()
		}
	}
	if ctx.c.autos.len > 0 || ctx.c.pool != nil {
		C.vm_ctx_collect(ctx.c)
	}
	ctx.c.auto_memory = 0
}

// free ends a context that is not reused.
func (ctx *Context) free() {
	ctx.collect()
	C.vm_buffer_free(&ctx.c.autos)
	ctx.self.release()
	cFree(ctx.c)
}

// contextAt returns the context that a module has passed, and nil for NULL.
func contextAt(p unsafe.Pointer) *Context {
	if p == nil {
		return nil
	}
	return objectAt[Context](uintptr((*C.vm_ctx)(p).handle))
}

// pointer is the inverse of contextAt.
func (ctx *Context) pointer() unsafe.Pointer {
	if ctx == nil {
		return nil
	}
	return unsafe.Pointer(ctx.c)
}

// word returns the context as an argument for callback.call.
func (ctx *Context) word() uintptr { return address(ctx.c) }

// replies returns the buffer that collects the context's replies, or nil if they are dropped.
func (ctx *Context) replies() *replies { return (*replies)(ctx.c.out) }

// replyTo directs the context's replies to r.
func (ctx *Context) replyTo(r *replies) { ctx.c.out = (*C.vm_replies)(r) }

// callWithArguments calls a function with the signature of a command, and reports whether it has succeeded.
func (ctx *Context) callWithArguments(f callback, argv [][]byte) bool {
	ctx.args.fill(&host.strings, argv)
	ok := f.succeeds(ctx.word(), address(unsafe.SliceData(ctx.args.all)), uintptr(len(argv)))
	ctx.args.empty(&host.strings)
	return ok
}

func apiGetSelectedDb(ctx *Context) int { return ctx.db }

func apiSelectDb(ctx *Context, db int) error {
	if db < 0 || db >= host.engine.Store.Databases() {
		return syscall.EINVAL
	}
	ctx.db = db
	return nil
}
