package frontsim

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// arrival is a server's state in the handshake of package keep.
type arrival struct {
	// word is keep.New or keep.Resume, or "" until the greeting has arrived.
	word  string
	terms keep.Terms
	found receipts.Finding
}

// endOfRecovery follows the state of a session that recovers.
var endOfRecovery = resp.AppendCommand(nil, keep.Command)

// admit takes the next step of the handshake.
func (c *session) admit() {
	switch {
	case c.hasEnded:
	case c.word == "":
		c.takeGreeting()
	case c.terms.Recovery == nil && bytes.HasSuffix(c.input, []byte("\n")), bytes.HasSuffix(c.input, endOfRecovery):
		isSubscribed := bytes.HasPrefix(c.input, subscribedState.Script)
		c.input = nil
		c.protect(isSubscribed)
	}
}

func (c *session) takeGreeting() {
	if !bytes.HasSuffix(c.input, []byte("}\r\n")) {
		return
	}
	// The greeting is an array of four strings, each on the line after its length.
	lines := bytes.Split(c.input, []byte("\r\n"))
	c.word, c.input = string(lines[6]), nil
	c.terms, _ = keep.ParseTerms(lines[8])
	c.server.w.judgeEntrance(c)
	if c.terms.Recovery != nil {
		c.closeEarlier()
	}
	switch {
	case !c.takeSeat():
		c.send([]byte(fullAnswer))
		c.closeAfterOutput()
	case c.word == keep.New:
		c.protect(false)
	case c.terms.Recovery == nil:
		c.send([]byte(keep.OK))
	default:
		c.recover(c.terms.Recovery)
	}
}

// closeEarlier ends the recovering session's earlier instance on this server, if any.
func (c *session) closeEarlier() {
	if earlier := c.server.byKey[receipts.Key(c.terms.Recovery.Token)]; earlier != nil {
		earlier.close()
	}
}

// recover looks up which of the session's requests have run.
func (c *session) recover(question *keep.Recovery) {
	s, key := c.server, receipts.Key(question.Token)
	s.publishReceipts()
	found, isProven := s.shard.table.Find(key, question, s.shard.offset)
	switch {
	case isProven:
		c.found = found
	case !question.Idle:
		c.client.isDisplaced = c.client.shard != s.shard
		c.refuse(keep.ErrUnproven)
		return
	}
	if c.found.Ran > 0 {
		s.w.count(recoveredReply)
	}
	outcome := keep.Outcome{Ran: c.found.Ran, StateBytes: uint64(len(c.found.State))}
	c.send(append(outcome.Append(nil), c.found.State...))
}

func (c *session) refuse(why resp.Error) {
	c.send(fmt.Appendf(nil, "-%s\r\n", why))
	c.closeAfterOutput()
}

// protect accepts the session.
func (c *session) protect(isSubscribed bool) {
	s := c.server
	binary.BigEndian.PutUint64(c.key[:], s.w.Rand.Uint64())
	s.byKey[c.key] = c
	c.client.isHandedOver = false
	c.client.shard = s.shard
	c.isLive, c.state = true, plainState
	c.log = receipts.NewSessionLog(c.key, s.shard.offset)
	if isSubscribed {
		c.subscribe()
	}
	c.send(keep.AppendFrame([]byte(keep.OK), keep.KindRecoveryToken, c.key[:]))
	c.uncommitted.Raw(c.found.Replies)
	c.markBoundary()
}

// forget drops the receipts of a session whose front port will not ask for them.
func (s *server) forget(token keep.RecoveryToken) {
	if key := receipts.Key(token); s.hasLease() && s.shard.table.Has(key) {
		s.message.Forget(key)
	}
}
