package sessions

import (
	"valkey/frontend/resp"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/server/sessions/receipts"
)

// This file has the messages that travel beside the stream. The first byte says what follows, and a replica ignores one
// that it does not know.
var (
	asideReceipts = []byte("R") // This is a receipts.Message.
	asideScripts  = []byte("S") // These are words for engine.Scripts.Import, as a request.
	asideLong     = []byte("L") // A long receipts.Message of so many bytes, in decimal, follows in pieces.
	asidePiece    = []byte("P") // This is its next piece.
)

var wordsProbe = [][]byte{[]byte("PING")}

// probe makes the stream grow. An acknowledgement then shows that a member has all earlier messages.
func (c *Coverage) probe() { c.Engine.Effects.Record(effects.ToReplicas, effects.AnyDB, wordsProbe) }

// Flush implements primary.Sessions.
func (c *Coverage) Flush() {
	if c.leftAt != 0 && c.leftAt != c.Engine.History.Offset() { // The server passes on another primary's stream.
		c.leftAt = 0
		c.sendEnd()
	}
	if len(c.message.Bytes()) == 0 {
		return
	}
	c.message.Commit(int64(c.committed.Offset))
	c.table.ApplyOwn(&c.message, int64(c.Engine.Now()))
	if b := c.message.Bytes(); len(b) <= pieceBytes {
		c.SendAside(asideReceipts, b)
	} else {
		for _, parts := range inPieces(b) {
			c.SendAside(parts...)
		}
	}
	c.message.Reset()
}

func (c *Coverage) sendEnd() {
	var end receipts.Message
	end.End()
	c.SendAside(asideReceipts, end.Bytes())
}

// Opening implements primary.Sessions.
func (c *Coverage) Opening() (wire []byte) {
	c.checkHistory()
	if !c.isLeading() {
		return nil
	}
	for _, v := range c.covers {
		if v.client.Subs.Count() > 0 { // The replica may lack the messages since its anchor.
			v.owesCut = true
			v.client.Wake()
		}
	}
	for _, parts := range c.opening() {
		wire = repl.AppendAside(wire, parts...)
	}
	return wire
}

// opening returns the parts of the messages that a replica needs before any other.
func (c *Coverage) opening() [][][]byte {
	var table receipts.Message
	c.table.Copy(&table)
	scripts := resp.AppendCommand(nil, c.Engine.Scripts().Export(scriptBytesMax)...)
	return append(inPieces(table.Bytes()), [][]byte{asideScripts, scripts})
}

// sendScripts passes a change of the cached scripts on. The reply to a covered session's SCRIPT LOAD waits for that.
func (c *Coverage) sendScripts(words [][]byte, isLoad bool) {
	c.SendAside(asideScripts, resp.AppendCommand(nil, words...))
	if call := c.Engine.Front.Current(); isLoad && call != nil && call.Client.Covered() {
		c.probe()
	}
}

// HasTable implements replica.Sessions.
func (c *Coverage) HasTable() bool { return c.table.Active() }

// TakeAside implements replica.Sessions.
func (c *Coverage) TakeAside(message []byte) {
	if len(message) == 0 {
		return
	}
	c.checkHistory()
	switch body := message[1:]; message[0] {
	case asideReceipts[0]:
		c.followApply(c.table.Apply(body, int64(c.Engine.Now())))
	case asideLong[0]:
		c.beginLong(body)
	case asidePiece[0]:
		c.takePiece(body)
	case asideScripts[0]:
		words, _, _ := new(resp.Parser).Next(append([]byte(nil), body...), nil, &resp.Limits{BulkMax: len(body)})
		c.scripts = append(c.scripts, words...) // A malformed message has none.
		c.importScripts()
	}
}

func (c *Coverage) followApply(err error) {
	if err != nil {
		c.Log.Warn().Err(err).Msg("If this server is promoted, kept sessions with requests are closed")
	}
	c.followTable()
}

// importScripts waits for a script that has yielded, as it uses the same interpreter.
func (c *Coverage) importScripts() {
	if len(c.scripts) > 0 && !c.Engine.States.Any(state.Busy) {
		c.Engine.Scripts().Import(c.scripts)
		c.scripts = nil
	}
}

// BeginForeign implements replica.Sessions. Receipts that have come ahead of their effects will never hold now.
func (c *Coverage) BeginForeign() {
	c.checkHistory()
	if c.table.Active() {
		c.beginTenure()
	}
}

// WriteForeign implements replica.Sessions. The write may be a session's, and has no receipt.
func (c *Coverage) WriteForeign() { c.reset() }
