package sim

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// arrival is a server's state in the handshake of package keep.
type arrival struct {
	// word is keep.New or keep.Resume, or "" until the whole greeting has arrived.
	word  string
	terms keep.Terms
	// isInvited is set once the greeting of a resuming session is answered, and its state is awaited.
	isInvited bool
	found     receipts.Finding
	// events are counted if the handshake is completed.
	events []sessionEvent
}

// stateFormat encodes a session's state: the client's id, its setting, and after a hand-over the index of that in
// keptSessions.handOvers.
const stateFormat = "%d %d %d\n"

// readGreeting reports whether the greeting has arrived.
func (c *keptConn) readGreeting() bool {
	if c.word != "" {
		return true
	}
	greeting, err := resp.NewReader(bytes.NewReader(c.up)).Read()
	if err != nil {
		return false
	}
	terms, _ := keep.ParseTerms([]byte(greeting.Elems[3].Str))
	c.word, c.terms = greeting.Elems[2].Str, terms
	c.up = nil
	return true
}

// footing returns the truth about the recovery point from which the session asks to recover.
func (c *keptConn) footing() footing {
	q := c.terms.Recovery
	return c.client.footings[recoveryPointID{q.Token, q.Point, q.Taken, q.Output}]
}

// refuse ends a handshake. excuse is the exemption, if any, under which that may close the session.
func (c *keptConn) refuse(why resp.Error, excuse exemption) {
	c.down = fmt.Appendf(c.down, "-%s\r\n", why)
	c.client.excuse = cmp.Or(excuse, c.client.excuse)
}

// turnAway is admit for a server that keeps no receipts. A primary refuses to recover a session with keep.ErrUnproven,
// which closes that session.
func (h *host) turnAway(c *keptConn) (isDone bool) {
	switch {
	case !c.readGreeting():
		return c.abandoned
	case h.s.primary == "" && c.terms.Recovery != nil:
		c.refuse(keep.ErrUnproven, h.excuse(c.footing()))
	default:
		c.refuse(keep.ErrNotPrimary, noExemption)
	}
	return true
}

// admit takes the next step of a handshake, and reports whether that is over.
func (h *host) admit(c *keptConn) (isDone bool) {
	if !h.table.Active() {
		h.activate()
	}
	_, canProtect := h.table.Point(h.committed())
	switch {
	case !canProtect || !c.readGreeting():
	case c.word == keep.New:
		h.protect(c, c.client.id, 0)
		return true
	case c.isInvited:
		isDone = h.resume(c)
	case c.terms.Recovery == nil:
		c.isInvited, c.down = true, append(c.down, keep.OK...)
	case h.recover(c):
		outcome := keep.Outcome{Ran: c.found.Ran, StateBytes: uint64(len(c.found.State))}
		c.isInvited, c.down = true, append(outcome.Append(c.down), c.found.State...)
	default:
		c.refuse(keep.ErrUnproven, h.excuse(c.footing()))
		return true
	}
	return isDone || c.abandoned
}

// recover ends the session's earlier instance on this server, if any, and looks up which of its requests have run. It
// first adds the pending receipts to the table, since the session may have run in the current batch.
func (h *host) recover(conn *keptConn) (proven bool) {
	q, before := conn.terms.Recovery, len(h.sessions)
	h.sessions = slices.DeleteFunc(h.sessions, func(c *protectedSession) bool { return c.token == q.Token })
	h.publish(false)
	conn.found, proven = h.table.Find(receipts.Key(q.Token), q, h.s.history.Offset())
	conn.found.Replies = bytes.Clone(conn.found.Replies)
	conn.events = h.classify(conn, len(h.sessions) < before)
	return proven
}

// resume accepts or refuses a session once its state has arrived, and reports whether it has.
func (h *host) resume(c *keptConn) (isDone bool) {
	end := []byte("\n")
	if c.terms.Recovery != nil {
		end = resp.AppendCommand(end, keep.Command)
	}
	if !bytes.HasSuffix(c.up, end) {
		return false
	}
	var client, setting, handOver int
	if _, err := fmt.Sscanf(string(c.up), stateFormat, &client, &setting, &handOver); err != nil {
		h.k.f.check.fail(runsOnce, "client %d resumes with the state %q", c.client.id, c.up)
	}
	c.up = nil
	if c.terms.Recovery == nil {
		// Resuming after a hand-over involves no proof that the data is complete, so without this refusal the client would
		// see the loss.
		if !h.s.last.has(h.k.handOvers[handOver]) {
			c.refuse(keep.ErrClosed, pointLacking)
			return true
		}
		h.k.seen[sessionHandedOver]++
	}
	for _, e := range c.events {
		h.k.seen[e]++
	}
	h.protect(c, client, setting)
	return true
}

// protect accepts a session.
func (h *host) protect(conn *keptConn, client, setting int) {
	c := &protectedSession{conn: conn, client: client, limit: keep.CarriedMax, moved: true}
	if !h.k.unlimited && h.k.f.Chance(20) {
		c.limit = limitedOutput
	}
	binary.BigEndian.PutUint64(c.token[:], h.k.f.Rand.Uint64())
	c.sessionLog = receipts.NewSessionLog(receipts.Key(c.token), h.s.history.Offset())
	c.choose(setting)
	c.reply(conn.found.Replies, conn.found.Offset)
	conn.down = keep.AppendFrame(append(conn.down, keep.OK...), keep.KindRecoveryToken, c.token[:])
	h.sessions = append(h.sessions, c)
}
