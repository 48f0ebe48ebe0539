package sessions

import (
	"encoding/hex"
	"sync/atomic"

	"valkey/server/sessions/receipts"
)

// running lets other goroutines see which covered session is executing in the engine. A turn is the session's part of
// one batch, including any time for which its script has yielded.
type running struct {
	cover atomic.Pointer[cover]
	// number counts the turns.
	number atomic.Uint64
}

// Begins implements session.Cover.
func (v *cover) Begins() {
	if r := &v.all.running; r.cover.Load() != v && !v.all.Engine.Busy() {
		r.number.Add(1)
		r.cover.Store(v)
	}
}

// endTurn ends the turn of v's session, or of any session if v is nil.
func (c *Coverage) endTurn(v *cover) {
	if now := c.running.cover.Load(); now != nil && (v == nil || v == now) && !c.Engine.Busy() {
		c.running.cover.Store(nil)
	}
}

// Running returns the key, in hexadecimal, of the covered session that is executing, or "". number differs for each of
// its turns. It needs no lock.
func (c *Coverage) Running() (session string, number uint64) {
	v := c.running.cover.Load()
	if v == nil {
		return "", 0
	}
	return hex.EncodeToString(v.key[:]), c.running.number.Load()
}

// condemn marks a session, named by the former primary's Running, to be closed when it arrives here or at a later
// primary.
func (c *Coverage) condemn(session string) {
	key, err := hex.DecodeString(session)
	if err != nil || len(key) != len(receipts.Key{}) || !c.isLeading() {
		return
	}
	c.Log.Warn().Msg("A command of a kept session has kept the former primary busy until it was replaced. " +
		"That session is closed, and the command is not run again")
	c.message.Condemn(receipts.Key(key), c.Engine.History.Offset())
}
