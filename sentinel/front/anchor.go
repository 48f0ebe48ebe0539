package front

import (
	"time"

	"valkey/frontend/keep"
	"valkey/internal/bytequeue"
)

// anchoring is the state that lets a session survive a crash of its primary (docs/adr/0025-receipts.md). An anchor is a
// checkpoint up to which every request is answered and committed. The session confirms anchors to the server, which can
// then free the replies and receipts that it keeps for a recovery.
type anchoring struct {
	// held buffers the replies that follow the last anchor (committed checkpoint). The client must not see them yet: after
	// a crash, the next primary could answer the same requests differently.
	held bytequeue.Queue
	// charged is this session's share of loop.surplus, the reply bytes that sessions buffer beyond their allowance.
	charged int
	// readAhead is this session's share of loop.readAhead.
	readAhead int

	// anchors is the last seen value of keep.Decoder.Anchors: how many anchors (committed checkpoints) the current server
	// has sent.
	anchors uint32
	// anchoredAt is when the last anchor (committed checkpoint) arrived from the server.
	anchoredAt time.Duration

	confirmed confirmation
	// confirmAt is when to confirm the last anchor (committed checkpoint) to the server, if no request has carried the
	// confirmation by then. It is 0 if the confirmation can wait for the next request.
	confirmAt time.Duration
}

// confirmation describes the last committed checkpoint (anchor) that the session has confirmed to the server: its
// number, and the values of keep.Anchor.Receipts and keep.Anchor.Output at that point.
type confirmation struct {
	anchors          uint32
	receipts, output uint64
}

// deliver writes the replies up to the last anchor (committed checkpoint) to the client, and holds the later ones back.
// If those exceed the memory limits, it delivers everything, and the session cannot survive a crash until its next
// anchor.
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

// deliverHeld writes up to limit bytes of held replies to the client, and returns how many it wrote.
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

// account updates the session's shares of loop.readAhead and loop.surplus.
// Replies withheld until their writes commit do not count against the flow-control window, so they can pile up beyond
// it. They stay in the total until the client's socket has taken them.
func (s *session) account() {
	readAhead := max(s.requests.Unread()-aheadMax-readMax, 0) // Only a session between two servers has any.
	s.loop.readAhead += readAhead - s.readAhead
	s.readAhead = readAhead
	if s.charged == 0 && s.held.Unread() == 0 {
		return
	}
	charge := max(s.held.Unread()+s.client.unsent.Unread()-heldAnywayMax, 0)
	s.loop.surplus += charge - s.charged
	s.charged = charge
}

// isRecoverable reports whether the session could survive a crash of the primary now: every request up to its last
// checkpoint is answered and committed, and the client has seen no later reply.
func (s *session) isRecoverable() bool {
	return s.frames.Checkpoint.Flags.Has(keep.Covered) && s.frames.Unanchored == uint64(s.held.Unread())
}

// followAnchor records a newly arrived anchor: a checkpoint up to which all requests are answered and committed. The
// session normally confirms it to the server with the next request. If the servers must retain recovery records
// (receipts) or much output until then, it confirms within confirmAfter.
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

// takeConfirmation returns the number of the last anchor (committed checkpoint) if it should be confirmed to the server
// now, and marks it as confirmed. hasCompany means that other frames are going to the server anyway, so the
// confirmation costs no write.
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

// release tells the servers to drop their records of which requests have run (receipts) for the session identified by
// ticket. A zero ticket is ignored.
func (s *session) release(ticket keep.Ticket) {
	if ticket != (keep.Ticket{}) && s.carrier != nil {
		s.carrier.release(ticket)
	}
}
