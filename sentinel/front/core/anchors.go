package core

import (
	"time"

	"valkey/frontend/keep"
)

// anchors confirms a server's anchors to it, so that it can free the replies and receipts that it keeps for a recovery
// (docs/adr/0025-receipts.md).
type anchors struct {
	// count is the last seen value of keep.Decoder.Anchors.
	count     uint32
	arrivedAt time.Duration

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

// follow records a newly arrived anchor, which is normally confirmed with the next request. If the servers must retain
// receipts or much output until then, follow sets confirmAt, and reports that.
func (a *anchors) follow(frames *keep.Decoder, now time.Duration) (setsDeadline bool) {
	if a.count == frames.Anchors {
		return false
	}
	a.count, a.arrivedAt = frames.Anchors, now
	point := &frames.Checkpoint
	matters := point.Receipts != a.confirmed.receipts || point.Output-a.confirmed.output > unconfirmedMax
	if !matters || a.confirmAt != 0 {
		return false
	}
	a.confirmAt = now + confirmAfter
	return true
}

// confirm reports whether to confirm the last anchor, point, now, and if so marks it as confirmed. hasCompany means
// that other frames are going to the server anyway, so the confirmation costs no write.
func (a *anchors) confirm(point *keep.Checkpoint, now time.Duration, hasCompany bool) bool {
	isDue := hasCompany || a.confirmAt != 0 && now >= a.confirmAt
	if a.count == a.confirmed.anchors || !isDue {
		return false
	}
	a.confirmed, a.confirmAt = confirmation{a.count, point.Receipts, point.Output}, 0
	return true
}
