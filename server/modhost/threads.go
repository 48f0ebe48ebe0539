//go:build cgo

package modhost

import (
	"slices"
	"syscall"

	"valkey/server/engine/state"
)

// A module's threads take the engine lock as the server's background goroutines do. All that a thread does between
// locking and unlocking counts as one command, and so reaches the replicas as one transaction.

// apiGetThreadSafeContext needs no lock. b may be nil.
func apiGetThreadSafeContext(b *BlockedClient) *Context {
	ctx := newContext()
	ctx.purpose, ctx.client = forThread, &ctx.own
	if b != nil {
		ctx.module = b.module
		ctx.blocked = b
		ctx.db = b.db
		ctx.own.ID, ctx.own.W.Proto = b.clientID, b.proto
		ctx.replyTo(b.replies)
	}
	return ctx
}

func apiGetDetachedThreadSafeContext(of *Context) *Context {
	ctx := apiGetThreadSafeContext(nil)
	ctx.module = of.module
	return ctx
}

// apiFreeThreadSafeContext may be called without the engine lock. Closing open keys needs that lock, so a context with
// open keys is queued in the mailbox, to be freed later under the lock.
func apiFreeThreadSafeContext(ctx *Context) {
	if len(ctx.keys) > 0 {
		host.mailbox.post(func() {
			defer host.enter(ctx.module, nil).leave()
			ctx.free()
		})
		return
	}
	ctx.free()
}

// threads is what the modules' threads share.
type threads struct {
	// call is the module context that is current while a module's thread holds the engine lock.
	call *Context
	// serves is the task of the blocked command whose thread-safe context holds the lock. It is nil for any other context.
	serves *task
	parked []parkedThread
}

// parkedThread is a module's thread that waits until mayLock lets it take the lock.
type parkedThread struct {
	serves *task
	wake   chan struct{}
}

// lock takes the engine lock for a module's thread. With try, it returns false instead of waiting. ctx may be nil.
func (t *threads) lock(ctx *Context, try bool) bool {
	var serves *task
	if ctx != nil && ctx.blocked != nil {
		serves = ctx.blocked.task
	}
	for e := host.engine; e.Workers.Lock(try); {
		if mayLock(serves) {
			t.call, t.serves = host.enter(nil, nil), serves
			return true
		}
		if try {
			e.Unlock()
			break
		}
		wake := make(chan struct{})
		t.parked = append(t.parked, parkedThread{serves, wake})
		e.Unlock()
		<-wake
	}
	return false
}

// mayLock reports whether a module's thread may take the engine lock. serves is the blocked command that it works for,
// or nil. As in Valkey, it may not before the server runs, during a load, or after a shutdown. host.changes, which
// decides when modules may change the data, must also let it start.
func mayLock(serves *task) bool {
	running := host.mailbox.started && !host.stopped && !host.engine.States.Any(state.Loading)
	return running && host.changes.mayStart(serves)
}

// admit wakes the parked threads that may run now.
func (t *threads) admit() {
	t.parked = slices.DeleteFunc(t.parked, func(p parkedThread) bool {
		may := mayLock(p.serves)
		if may {
			close(p.wake)
		}
		return may
	})
}

func apiThreadSafeContextLock(ctx *Context) { host.threads.lock(ctx, false) }

func apiThreadSafeContextTryLock(ctx *Context) error {
	if !host.threads.lock(ctx, true) {
		return syscall.EBUSY
	}
	return nil
}

func apiThreadSafeContextUnlock(*Context) {
	host.threads.call.leave()
	host.threads.serves = nil
	host.engine.Workers.Unlock()
}

func apiYield(ctx *Context, _ int, _ string) {
	ctx.module.reportShortfall("Yield", "other clients wait for the module, instead of getting BUSY")
}
