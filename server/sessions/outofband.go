package sessions

import (
	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/server/sessions/receipts"
)

// These type bytes begin the messages that a primary sends to replicas between two commands of the replication stream.
// The messages do not count toward the offset. A replica ignores a type that it does not know.
var (
	typeReceipts = []byte("R") // typeReceipts is the type byte for a receipts.Message.
	// typeScripts is the type byte for the arguments of engine.Scripts.Import, encoded as a RESP command.
	typeScripts = []byte("S")
	// typeLong is the type byte for the decimal length of a long receipts.Message, which follows in pieces.
	typeLong        = []byte("L")
	typePiece       = []byte("P") // typePiece is the type byte for a piece of a long receipts.Message.
	typeSlowRequest = []byte("H") // typeSlowRequest is the type byte for a keep.SlowRequest.
	// typeCoverage is the type byte for a [coverage]. If there is one, it precedes a link's first copy of the receipts.
	typeCoverage = []byte("C")
	typeLocal    = []byte("M") // typeLocal is the type byte for messages of the [localLog].
	// typeSlowCalls is the type byte for the list of slowCalls.
	typeSlowCalls = []byte("W")
)

var wordsProbe = [][]byte{[]byte("PING")}

// probe appends a PING to the stream. A replica's acknowledgement of it then proves that it has all earlier messages.
func (c *Protector) probe() { c.Engine.Effects.Record(effects.ToReplicas, effects.AnyDB, wordsProbe) }

// Flush sends the replicas the pending receipts (records of which session requests have run) and local messages. It
// implements primary.Sessions.
func (c *Protector) Flush() {
	c.relay.placeLoose()
	c.relay.send()
	// This demoted server has begun to relay another primary's stream, so tell its replicas to discard their receipts.
	if c.leftAt != 0 && c.leftAt != c.Engine.History.Offset() {
		c.leftAt = 0
		c.sendEnd()
	}
	if len(c.message.Bytes()) == 0 {
		return
	}
	c.message.Commit(int64(c.committed.Offset))
	c.table.ApplyOwn(&c.message, int64(c.Engine.Now()))
	if b := c.message.Bytes(); len(b) <= pieceBytes {
		c.SendOutOfBand(typeReceipts, b)
	} else {
		for _, parts := range inPieces(b) {
			c.LendOutOfBand(parts...)
		}
	}
	c.message.Reset()
}

func (c *Protector) sendEnd() {
	var end receipts.Message
	end.End()
	c.SendOutOfBand(typeReceipts, end.Bytes())
}

// Opening returns the encoded messages that a newly connected replica gets first (see [Protector.opening]), in parts,
// or nil. It implements primary.Sessions.
func (c *Protector) Opening(offset int64) (wire [][]byte) {
	c.checkHistory()
	if !c.isLeading() {
		return nil
	}
	for _, v := range c.protections {
		// The new replica lacks the Pub/Sub messages since this subscriber's last recovery point, so make a new one.
		if v.client.Subs.Count() > 0 {
			v.owesBoundary = true
			v.client.Wake()
		}
	}
	for _, parts := range append(c.local.opening(offset), c.opening()...) {
		wire = repl.AppendOutOfBand(wire, parts...)
	}
	return wire
}

// opening returns the messages that a replica needs before any other: a copy of the receipts (records of which session
// requests have run), the cached scripts, the last slow request and the slow calls. Each message is a list of byte
// slices.
func (c *Protector) opening() [][][]byte {
	scripts := resp.AppendCommand(nil, c.Engine.Scripts().Export(scriptBytesMax)...)
	slowRequest := []byte(c.slowRequest.String())
	return append(inPieces(c.table.Copy()...), [][]byte{typeScripts, scripts}, [][]byte{typeSlowRequest, slowRequest},
		[][]byte{typeSlowCalls, c.slowCalls.encode()})
}

// sendScripts passes a change of the script cache on to the replicas. For a SCRIPT LOAD from a crash-protected session,
// it also adds a PING to the replication stream, so that the reply waits until they have the script.
func (c *Protector) sendScripts(words [][]byte, isLoad bool) {
	c.SendOutOfBand(typeScripts, resp.AppendCommand(nil, words...))
	if call := c.Engine.Front.Current(); isLoad && call != nil && call.Client.CrashProtected() {
		c.probe()
	}
}

// HasTable reports whether the server holds receipts: records of which session requests have run. It implements
// replica.Sessions.
func (c *Protector) HasTable() bool { return c.table.Active() }

// BeginLink implements replica.Sessions.
func (c *Protector) BeginLink() {
	c.checkHistory()
	c.cutLocal()
	c.isRelayed = false
}

// cutLocal drops the local messages that do not belong to the data, as their primary's stream has ended.
func (c *Protector) cutLocal() {
	if !c.table.Active() {
		c.local = localLog{}
	}
	c.local.cutAt(c.Engine.History.Offset())
}

// TakeOutOfBand handles a message that the primary has sent between two commands of its replication stream. It
// implements replica.Sessions.
func (c *Protector) TakeOutOfBand(message []byte) {
	if len(message) == 0 {
		return
	}
	c.checkHistory()
	switch body := message[1:]; message[0] {
	case typeReceipts[0]:
		c.followApply(c.table.Apply(body, int64(c.Engine.Now())))
	case typeLong[0]:
		if !c.isRelayed { // The primary has no subscriber of local messages, or is of a release that relays none.
			c.local = localLog{}
		}
		c.beginLong(body)
	case typeCoverage[0]:
		c.isRelayed = true
		c.local.takeCoverage(c.Engine, body)
	case typeLocal[0]:
		c.local.takeMessages(body)
	case typePiece[0]:
		c.takePiece(body)
	case typeSlowRequest[0]:
		c.slowRequest.SlowRequest = keep.ParseSlowRequest(string(body))
	case typeSlowCalls[0]:
		c.slowCalls.decode(body)
	case typeScripts[0]:
		words, _, _ := new(resp.Parser).Next(append([]byte(nil), body...), nil, &resp.Limits{BulkMax: len(body)})
		c.scripts = append(c.scripts, words...) // A malformed message yields no words.
		c.importScripts()
	}
}

func (c *Protector) followApply(err error) {
	if err != nil {
		c.Log.Warn().Err(err).Msg("If this server is promoted, kept sessions with requests are closed")
	}
	c.followTable()
}

// importScripts loads the scripts received from the primary. It does nothing while a running script has yielded, since
// that occupies the same interpreter.
func (c *Protector) importScripts() {
	if len(c.scripts) > 0 && !c.Engine.States.Any(state.Busy) {
		c.Engine.Scripts().Import(c.scripts)
		c.scripts = nil
	}
}

// BeginForeign prepares for a replication stream that carries no receipts (records of which session requests have run).
// Receipts that arrived ahead of their writes are dropped, since those writes will never come. It implements
// replica.Sessions.
func (c *Protector) BeginForeign() {
	c.checkHistory()
	if c.table.Active() {
		c.beginPrimaryTerm()
	}
}

// WriteForeign handles a write from a replication stream that carries no receipts (records of which session requests
// have run). The write may be a session's, so the receipts held here are no longer complete. It implements
// replica.Sessions.
func (c *Protector) WriteForeign() { c.reset() }
