package follow

import (
	"context"
	"sync/atomic"
	"time"
)

// All chains of an archiver together are read back at no more than these rates.
const (
	readBytesPerSecond   = 8 << 20
	readObjectsPerSecond = 50
)

// pacer bounds the rate at which an archiver reads back. Any goroutine may use it.
type pacer struct {
	// freeAt is the time since processStart at which all that was read has been paid for.
	freeAt atomic.Int64
}

var processStart = time.Now()

// wait pays for so many bytes, or with 0 for an object.
func (p *pacer) wait(ctx context.Context, bytes int) {
	cost := time.Duration(bytes) * time.Second / readBytesPerSecond
	if bytes == 0 {
		cost = time.Second / readObjectsPerSecond
	}
	const burst = 100 * time.Millisecond
	now := time.Since(processStart)
	if old := p.freeAt.Load(); time.Duration(old) < now {
		p.freeAt.CompareAndSwap(old, int64(now))
	}
	if debt := time.Duration(p.freeAt.Add(int64(cost))) - now; debt > burst {
		pause(ctx, debt-burst/2)
	}
}
