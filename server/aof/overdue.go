package aof

import (
	"sync/atomic"
	"time"

	"valkey/internal/clock"
)

// slowestBytesPerMs is the speed of the slowest disk that works. A large write is work, and not a disk that hangs.
const slowestBytesPerMs = 10 << 10

// deadline is the clock.Instant by which the write under way should have ended, or 0 between writes.
type deadline struct{ atomic.Int64 }

func (d *deadline) begin(bytes int) {
	d.Store(int64(clock.Now().AddMs(int64(bytes / slowestBytesPerMs))))
}

func (d *deadline) end() { d.Store(0) }

// Overdue returns by how much the write that [Log.Commit] would wait for is late, or 0. It takes no lock.
func (l *Log) Overdue() time.Duration {
	due := clock.Instant(l.due.Load())
	if due == 0 {
		return 0
	}
	return time.Duration(max(clock.Now().MsSince(due), 0)) * time.Millisecond
}
