package core

import (
	"time"

	"valkey/protocol/keep"
)

// recoveryPoints confirms a server's recovery points to it, so that it can free the replies and receipts that it keeps
// for a recovery (docs/adr/0025-receipts.md).
type recoveryPoints struct {
	// count is the last seen value of keep.Decoder.RecoveryPoints.
	count     uint32
	arrivedAt time.Duration

	confirmed confirmation
	// confirmAt is when to confirm the last recovery point to the server, if no request has carried the confirmation by
	// then. It is 0 if the confirmation can wait for the next request.
	confirmAt time.Duration
}

// confirmation describes the last recovery point that the session has confirmed to the server: its number, and the
// values of keep.RecoveryPoint.Receipts and keep.RecoveryPoint.Output at that point.
type confirmation struct {
	recoveryPoints   uint32
	receipts, output uint64
}

// follow records a newly arrived recovery point, which is normally confirmed with the next request. If the servers must
// retain receipts or much output until then, follow sets confirmAt, and reports that.
func (r *recoveryPoints) follow(frames *keep.Decoder, now time.Duration) (setsDeadline bool) {
	if r.count == frames.RecoveryPoints {
		return false
	}
	r.count, r.arrivedAt = frames.RecoveryPoints, now
	point := &frames.Progress
	matters := point.Receipts != r.confirmed.receipts || point.Output-r.confirmed.output > unconfirmedMax
	if !matters || r.confirmAt != 0 {
		return false
	}
	r.confirmAt = now + confirmAfter
	return true
}

// confirm reports whether to confirm point now, and if so marks it as confirmed. hasCompany means that other frames are
// going to the server anyway, so the confirmation costs no write.
func (r *recoveryPoints) confirm(point *keep.Progress, now time.Duration, hasCompany bool) bool {
	isDue := hasCompany || r.confirmAt != 0 && now >= r.confirmAt
	if r.count == r.confirmed.recoveryPoints || !isDue {
		return false
	}
	r.confirmed, r.confirmAt = confirmation{r.count, point.Receipts, point.Output}, 0
	return true
}
