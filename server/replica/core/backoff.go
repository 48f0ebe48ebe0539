package core

import (
	"time"

	"valkey/internal/backoff"
)

// A primary of Redis or Valkey forks for each full sync, which stalls its clients and may double its memory. So full
// syncs that keep failing there become rarer. Ours does not fork, and its writes may be waiting for the replica.
const (
	// failuresFree is how many full syncs in a row may fail before the pauses begin.
	failuresFree = 3
	// The pause doubles from backoffFirst up to backoffShort, or to twice the time of the last attempt, but never beyond
	// backoffMax. So the wait after a repair stays in proportion to the sync itself.
	backoffFirst = 4 * time.Second
	backoffShort = 15 * time.Second
	backoffMax   = 2 * time.Minute
)

// FailedSyncs returns how many full syncs in a row have broken off, or were soon followed by the loss of the stream.
func (r *Replica) FailedSyncs(now time.Duration) int {
	if r.isSteady(now) {
		return 0
	}
	return r.failedSyncs
}

// backOff counts the connection that has just ended, and returns the least pause before the next one.
func (r *Replica) backOff(ev Lost) time.Duration {
	tookCopy := r.tookCopy
	r.tookCopy = false
	switch {
	case r.isSteady(r.now):
		r.failedSyncs = 0
		return 0
	case !tookCopy, r.guard.refused: // A refusal has its own time limit.
		return 0
	}
	r.failedSyncs++
	if !ev.Forks || r.failedSyncs <= failuresFree || ev.MayReturn {
		return 0
	}
	longest := min(max(backoffShort, 2*(r.now-r.copyAt)), backoffMax)
	return backoff.After(r.failedSyncs-failuresFree-1, backoffFirst, longest)
}
