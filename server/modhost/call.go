//go:build cgo

package modhost

import (
	"cmp"
	"syscall"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/engine/effects"
)

// letters is the set of option letters in the format string of Call, Replicate or EmitAOF.
type letters uint64

// The options. The bit of each is its letter's distance from '!' in ASCII.
const (
	// callReplicates is the option '!' of Call. It has bit 0; each other option's bit is its distance from '!' in ASCII.
	callReplicates   letters = 1
	callClientsProto letters = 1 << ('0' - '!')
	callRESP3        letters = 1 << ('3' - '!')
	callNoAOF        letters = 1 << ('A' - '!')
	callAsUser       letters = 1 << ('C' - '!')
	callDryRun       letters = 1 << ('D' - '!')
	callErrorReplies letters = 1 << ('E' - '!')
	callMayBlock     letters = 1 << ('K' - '!')
	callMindsMemory  letters = 1 << ('M' - '!')
	callNoReplicas   letters = 1 << ('R' - '!')
	callAsScript     letters = 1 << ('S' - '!')
	callNoWrites     letters = 1 << ('W' - '!')
	callExactTypes   letters = 1 << ('X' - '!')
)

func (l letters) has(some letters) bool { return l&some != 0 }

// sinks returns the sinks that get a replicated command: all, except those that the letters A and R exclude.
func (l letters) sinks() effects.Sinks {
	to := effects.ToAll
	if l.has(callNoAOF) {
		to &^= effects.ToAOF
	}
	if l.has(callNoReplicas) {
		to &^= effects.ToReplicas
	}
	return to
}

// errnos maps the kind of a refusal to the errno that Call sets.
var errnos = [...]syscall.Errno{
	engine.RefusedByState:   syscall.ESPIPE,
	engine.RefusedUnknown:   syscall.ENOENT,
	engine.RefusedArity:     syscall.EINVAL,
	engine.RefusedDepth:     syscall.ELOOP,
	engine.RefusedStreaming: 0,
	engine.RefusedMemory:    syscall.ENOSPC,
	engine.RefusedWrite:     syscall.ENOSPC,
	engine.RefusedByACL:     syscall.EACCES,
	engine.RefusedSlot:      syscall.EPERM,
	engine.RefusedDown:      syscall.ENETDOWN,
	engine.RefusedDownWrite: syscall.EROFS,
	engine.RefusedChange:    syscall.ESPIPE,
}

func forCCall(ctx *Context, args []*String, options uint64, errno *int32) *callReply {
	if host.types.refusesCall() || host.frozen() && !readsOnly(args) {
		*errno = int32(syscall.ENOTSUP)
		return nil
	}
	// No command is running if the module uses a saved context from a callback that has no context of its own.
	if host.access.Innermost() == nil {
		defer host.enter(ctx.module, nil).leave()
	}
	if m := ctx.module; m != nil {
		m.calling++
		defer func() { m.calling-- }()
	}
	l := letters(options)
	argv, o := host.filters.apply(&ctx.own, appendBytes(nil, args)), ctx.callOptions(l)
	if l.has(callAsUser) && o.User == nil {
		*errno = int32(syscall.ENOTSUP)
		return ctx.refusedCall(l, errCallNoUser)
	}
	caller := host.takeCaller()
	syncViewsOf(argv)
	wire, refusal := host.access.Call(caller, argv, o)
	syncViewsOf(argv)
	if caller.Client().Block != nil {
		return newPromiseReply(ctx, newPromise(ctx.module, caller, l))
	}
	defer host.releaseCaller(caller)
	switch {
	case refusal.Err == nil && o.DryRun:
		return nil
	case refusal.Err == nil:
		return newCallReply(ctx, wire, l.has(callExactTypes))
	case refusal.Kind == engine.RefusedChange && !o.DryRun:
		host.changes.refused(ctx.module, refusal.Err)
	}
	if refusal.Kind == engine.RefusedChange || refusal.Kind == engine.RefusedStreaming {
		l |= callErrorReplies // Valkey never returns NULL here, so modules do not check for it.
	}
	*errno = int32(errnos[refusal.Kind])
	return ctx.refusedCall(l, refusal.Err)
}

func (ctx *Context) callOptions(l letters) engine.CallOptions {
	o := engine.CallOptions{
		Client: ctx.client, DB: ctx.db, Proto: 2, Muted: effects.ToAll,
		AsScript: l.has(callAsScript), NoWrites: l.has(callNoWrites), MindsMemory: l.has(callMindsMemory),
		MayBlock: l.has(callMayBlock), DryRun: l.has(callDryRun),
	}
	o.OutOfMemory = o.MindsMemory && ctx.outOfMemory()
	if l.has(callRESP3) || l.has(callClientsProto) && ctx.client.W.Proto == 3 {
		o.Proto = 3
	}
	if l.has(callReplicates) {
		o.Muted &^= l.sinks()
	}
	if l.has(callAsUser) {
		o.User = cmp.Or(ctx.user, ctx.client.User)
	}
	return o
}

// outOfMemory reports whether maxmemory was exceeded when the command was admitted. A thread has no command, so for it
// the current memory use decides.
func (ctx *Context) outOfMemory() bool {
	if ctx.purpose == forThread {
		return memoryRatio() > 1
	}
	return host.engine.Evictor.OutOfMemory()
}

// refusedCall is what Call returns for a command that has not run: NULL, unless the module has asked for the error.
func (ctx *Context) refusedCall(l letters, err error) *callReply {
	if !l.has(callErrorReplies | callDryRun) {
		return nil
	}
	var w resp.Writer
	w.Error(err.Error())
	return newCallReply(ctx, w.Buf, false)
}

func (h *Host) takeCaller() (k *engine.Caller) {
	last := len(h.callers) - 1
	if last < 0 {
		return new(engine.Caller)
	}
	k, h.callers = h.callers[last], h.callers[:last]
	return k
}

func (h *Host) releaseCaller(k *engine.Caller) {
	h.access.Release(k)
	if len(h.callers) < callersKept {
		h.callers = append(h.callers, k)
	}
}

func forCReplicate(ctx *Context, args []*String, options uint64) error {
	argv := appendBytes(nil, args)
	if !ctx.module.has(optionSkipsValidation) && host.engine.Cmds.ByFullName(argv[0]) == nil {
		return errFailed
	}
	replicate(ctx, letters(options).sinks(), argv)
	return nil
}

func apiReplicateVerbatim(ctx *Context) error {
	switch {
	case ctx.origin != nil:
		replicate(ctx, effects.ToAll, ctx.origin.Argv)
	case ctx.blocked != nil:
		replicate(ctx, effects.ToAll, ctx.blocked.argv)
	default:
		return errFailed
	}
	return nil
}

func replicate(ctx *Context, to effects.Sinks, argv [][]byte) {
	if !host.changes.mayRecord(ctx.module, to) {
		return
	}
	host.access.Record(to, ctx.db, argv)
	host.engine.Keyspace.AddDirty(1)
}
