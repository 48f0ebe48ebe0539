package sessions

import (
	"encoding/hex"
	"sync/atomic"
)

// running lets other goroutines see which crash-protected session is executing in the engine. A turn is one session's
// share of a batch, including any time for which its script has yielded.
type running struct {
	protection atomic.Pointer[protection]
	// number counts how many times a session has started to execute.
	number atomic.Uint64
	// request is the position in the session's input at which its running request ends, or 0 between two.
	request atomic.Uint64
}

// Begins implements session.Protection.
func (v *protection) Begins() {
	if v.all.Engine.Busy() {
		return
	}
	r := &v.all.running
	if r.protection.Load() != v {
		r.number.Add(1)
		r.protection.Store(v)
	}
	r.request.Store(v.client.Kept.RequestEnd)
}

// endRequest keeps whatever the engine does next from being blamed on the request that v's session has just run.
func (r *running) endRequest(v *protection) {
	if r.protection.Load() == v {
		r.request.Store(0)
	}
}

// endTurn records that v's session is no longer the one executing in the engine; a nil v stands for any session. It
// does nothing while a script has yielded.
func (c *Protector) endTurn(v *protection) {
	if now := c.running.protection.Load(); now != nil && (v == nil || v == now) && !c.Engine.Busy() {
		c.running.protection.Store(nil)
	}
}

// Running returns the key, in hexadecimal, of the crash-protected session that is executing, or "". number changes each
// time a session starts to execute, and request is as in keep.SlowRequest. It needs no lock.
func (c *Protector) Running() (session string, number, request uint64) {
	v := c.running.protection.Load()
	if v == nil {
		return "", 0, 0
	}
	return hex.EncodeToString(v.key[:]), c.running.number.Load(), c.running.request.Load()
}
