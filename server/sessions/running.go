package sessions

import (
	"encoding/hex"
	"sync/atomic"

	"valkey/server/sessions/receipts"
)

// running lets other goroutines see which crash-protected session (see [cover]) is executing in the engine. A turn is
// one session's share of a batch, including any time for which its script has yielded.
type running struct {
	cover atomic.Pointer[cover]
	// number counts how many times a session has started to execute.
	number atomic.Uint64
}

// Begins implements session.Cover.
func (v *cover) Begins() {
	if r := &v.all.running; r.cover.Load() != v && !v.all.Engine.Busy() {
		r.number.Add(1)
		r.cover.Store(v)
	}
}

// endTurn records that v's session is no longer the one executing in the engine; a nil v stands for any session. It
// does nothing while a script has yielded.
func (c *Coverage) endTurn(v *cover) {
	if now := c.running.cover.Load(); now != nil && (v == nil || v == now) && !c.Engine.Busy() {
		c.running.cover.Store(nil)
	}
}

// Running returns the key, in hexadecimal, of the crash-protected session (see [cover]) that is executing, or "".
// number changes each time a session starts to execute. It needs no lock.
func (c *Coverage) Running() (session string, number uint64) {
	v := c.running.cover.Load()
	if v == nil {
		return "", 0
	}
	return hex.EncodeToString(v.key[:]), c.running.number.Load()
}

// condemn marks a session whose command kept the former primary busy until it was replaced. The session is closed when
// it arrives here or at a later primary, so that the command does not run again. session is a key from
// [Coverage.Running].
func (c *Coverage) condemn(session string) {
	key, err := hex.DecodeString(session)
	if err != nil || len(key) != len(receipts.Key{}) || !c.isLeading() {
		return
	}
	c.Log.Warn().Msg("A command of a kept session has kept the former primary busy until it was replaced. " +
		"That session is closed, and the command is not run again")
	c.message.Condemn(receipts.Key(key), c.Engine.History.Offset())
}
