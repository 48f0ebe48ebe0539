package front

import (
	"time"

	"valkey/frontend/keep"
	"valkey/internal/bytequeue"
)

// anchoring is a session's part in receipts (docs/adr/0025-receipts.md).
type anchoring struct {
	// These replies lie behind the last anchor. The client must not see them yet, as another server could give others.
	held    bytequeue.Queue
	charged int // The session counts with so many bytes in loop.surplus.

	anchors    uint32        // This is keep.Decoder.Anchors as last seen.
	anchoredAt time.Duration // It last changed then.

	confirmed confirmation
	confirmAt time.Duration // A confirmation is sent then, if no request has taken it along. It is 0 unless that matters.
}

// confirmation is an anchor that the server has been told of.
type confirmation struct {
	anchors          uint32
	receipts, output uint64
}

// deliver gives the client the replies up to the last anchor, and holds the rest back. A session that cannot hold so
// much delivers everything, and does not survive a crash before its next anchor.
func (s *session) deliver(replies []byte) {
	all, unanchored := s.held.Unread()+len(replies), s.frames.Unanchored
	due := all
	if unanchored <= uint64(all) && s.mayHold(int(unanchored)) {
		due -= int(unanchored)
	}
	due -= s.deliverHeld(due)
	if due > 0 {
		s.client.write(replies[:due])
	}
	s.held.Push(&s.loop.blocks, replies[due:])
}

func (s *session) mayHold(bytes int) bool {
	return bytes <= heldAnywayMax || bytes <= s.carriedMax() && s.loop.surplus <= surplusMax
}

// deliverHeld gives the client up to limit bytes that were held back, and returns their number.
func (s *session) deliverHeld(limit int) (n int) {
	for n < limit && s.held.Unread() > 0 {
		b := s.held.Peek()
		b = b[:min(len(b), limit-n)]
		s.client.write(b)
		s.held.Advance(len(b))
		s.held.Retain(&s.loop.blocks, 0)
		n += len(b)
	}
	return n
}

// account follows the memory that holding back has cost: the server has sent more than the client's window.
func (s *session) account() {
	if s.charged == 0 && s.held.Unread() == 0 {
		return
	}
	charge := max(s.held.Unread()+s.client.unsent.Unread()-heldAnywayMax, 0)
	s.loop.surplus += charge - s.charged
	s.charged = charge
}

// isRecoverable reports whether the session stands on an anchor, and its client has seen nothing behind that.
func (s *session) isRecoverable() bool {
	return s.frames.Checkpoint.Flags.Has(keep.Covered) && s.frames.Unanchored == uint64(s.held.Unread())
}

// followAnchor notes a new anchor. Its confirmation goes with the next request, unless servers keep much for it.
func (s *session) followAnchor() {
	if s.anchors == s.frames.Anchors {
		return
	}
	s.anchors, s.anchoredAt = s.frames.Anchors, s.loop.now
	point := &s.frames.Checkpoint
	matters := point.Receipts != s.confirmed.receipts || point.Output-s.confirmed.output > unconfirmedMax
	if matters && s.confirmAt == 0 {
		s.confirmAt = s.loop.now + confirmAfter
		s.loop.keepTime(s)
	}
}

// takeConfirmation returns the number that confirms the last anchor, if that is due. hasCompany says that the server
// is sent something else anyway.
func (s *session) takeConfirmation(hasCompany bool) (anchors uint32, isDue bool) {
	if s.phase != live || s.anchors == s.confirmed.anchors {
		return 0, false
	}
	if !hasCompany && (s.confirmAt == 0 || s.loop.now < s.confirmAt) {
		return 0, false
	}
	point := &s.frames.Checkpoint
	s.confirmed, s.confirmAt = confirmation{s.anchors, point.Receipts, point.Output}, 0
	return s.anchors, true
}

// release has the servers drop the receipts under a ticket, which may be zero.
func (s *session) release(ticket keep.Ticket) {
	if ticket != (keep.Ticket{}) && s.carrier != nil {
		s.carrier.release(ticket)
	}
}
