//go:build cgo

package modhost

// #include "abi.h"
import "C"

import (
	"bytes"
	"unsafe"

	"valkey/frontend/session"
	"valkey/server/engine"
)

// replies is the buffer of a module's replies, in C's memory. replies.c writes it.
type replies C.vm_replies

// newReplies allocates an empty buffer, which the caller must free.
func newReplies(proto int) *replies {
	r := cNew[replies]()
	r.proto = C.int(proto)
	return r
}

func (r *replies) free() {
	C.vm_replies_free((*C.vm_replies)(r))
	cFree(r)
}

func bufferBytes(b *C.vm_buffer) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(b.data)), b.len) }

// discard drops the replies.
func (r *replies) discard() {
	r.wire.len = 0
	r.errors.len = 0
	r.postponed.len = 0
	if r.wire.cap > replyBytesKept {
		C.vm_replies_free((*C.vm_replies)(r))
	}
}

// moveTo moves the replies to the output of the command c, and counts the errors among them.
func (r *replies) moveTo(m *Module, c *engine.Call) {
	defer r.discard()
	if r.postponed.len > 0 {
		// Matched by Valkey's tests: "API misuse detected in module".
		log(session.LogWarning, "API misuse detected in module "+m.name+": a postponed length was never set")
		c.Front.Fail(&c.Call, errOpenReply)
		return
	}
	c.Reply.Raw(bufferBytes(&r.wire))
	for rest := bufferBytes(&r.errors); len(rest) > 0; {
		var text []byte
		text, rest, _ = bytes.Cut(rest, []byte{0})
		c.Failed = true
		if !c.Client.Internal {
			c.Stats.CountError(string(text))
		}
	}
}

// replyError adds an error to the context's replies.
func (ctx *Context) replyError(err error) {
	wire := []byte("-" + err.Error() + "\r\n")
	C.vm_reply_wire(ctx.c, (*C.char)(unsafe.Pointer(&wire[0])), C.size_t(len(wire)))
}

func apiWrongArity(ctx *Context) error {
	if ctx.origin != nil {
		ctx.replyError(session.ErrArity(ctx.origin.Cmd))
	}
	return nil
}

// callReply is what Call returns. callreply.c has its functions.
type callReply C.vm_callreply

// newCallReply copies and parses a reply. ctx may be nil, as for newString.
func newCallReply(ctx *Context, wire []byte, exact bool) *callReply {
	p := (*C.char)(unsafe.Pointer(unsafe.SliceData(wire)))
	return (*callReply)(C.vm_callreply_new((*C.vm_ctx)(ctx.pointer()), p, C.size_t(len(wire)), C.int(cBool(exact))))
}

func newPromiseReply(ctx *Context, p *promise) *callReply {
	return (*callReply)(C.vm_callreply_promise(ctx.c, C.uintptr_t(p.word())))
}
