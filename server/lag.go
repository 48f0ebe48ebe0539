package server

import (
	"sync/atomic"

	"valkey/internal/clock"
	"valkey/protocol/outlook"
)

// lagMinMs is how late the periodic work must be to show a busy engine. At the default hz, any command that makes an
// answer late for a sentinel delays it by that much.
const lagMinMs = 50

// lag notices that the engine holds up its answers, whatever keeps it busy. The zero value watches nothing.
type lag struct {
	// dueAt is when the next periodic work should begin, or 0.
	dueAt atomic.Int64
	// busyUntil is until when the last delay is remembered.
	busyUntil atomic.Int64
}

// ran records that the periodic work has begun at now, and is due again at next. With 0 that is not watched.
func (l *lag) ran(now, next clock.Instant) {
	if l.isOverdue(now) {
		l.busyUntil.Store(int64(now.Add(outlook.BusySpan)))
	}
	l.dueAt.Store(int64(next))
}

func (l *lag) isOverdue(now clock.Instant) bool {
	due := clock.Instant(l.dueAt.Load())
	return due != 0 && now.MsSince(due) > lagMinMs
}

// isBusy returns the value for [outlook.Life.Busy]. It takes no lock.
func (l *lag) isBusy(now clock.Instant) bool {
	return l.isOverdue(now) || now < clock.Instant(l.busyUntil.Load())
}
