package replica

import (
	"sync/atomic"
	"time"

	"valkey/configs"
)

// Waking an event loop, or writing to the AOF, costs more than a small batch of the stream does. So the link does the
// end-of-batch work itself, and lets the AOF writes accumulate until the next tick. They are written before anyone can
// learn of them: a loop commits the AOF before it replies, and the link before it acknowledges.

const (
	// gatheredBytesMax is how much of the stream may accumulate before it is written to the AOF.
	gatheredBytesMax = 256 << 10
	// unseenWorkMax is how long the link to the primary may work without a wait before it wakes an event loop. That also
	// wakes the Go runtime's monitor thread, without which a busy link would keep clients waiting; see package sockets.
	unseenWorkMax = 2 * time.Millisecond
)

// gathered tracks the work that a link's batches have deferred. Only the link's goroutine uses it, except for the field
// unwritten.
type gathered struct {
	// offset is the replication offset up to which the link has written the stream to the AOF.
	offset int64
	// work is the time spent executing batches since the link to the primary last waited, or woke an event loop.
	work time.Duration
	// unwritten is set if the latest batch was allowed to defer its AOF write.
	unwritten atomic.Bool
}

// batch runs do under the engine lock, like [primaryLink.locked], but is tuned for executing the replication stream: it
// avoids waking an event loop, and may defer the AOF write.
func (f *primaryLink) batch(do func() error) error {
	r, g := f.r, &f.gathered
	r.Storage.Appender.Lock(false)
	start := r.Engine.Front.Monotonic()
	gathers := r.Config.Appendfsync != configs.FsyncAlways && r.Config.MinSyncReplicas == 0 || f.catchUp != nil
	g.unwritten.Store(gathers) // Set before do advances the offset, which another goroutine may acknowledge at once.
	err := errReplaced
	if r.primary == f {
		err = do()
	}
	offset := r.history.Offset()
	g.work += r.Engine.Front.Duration(start)
	if err != nil || g.work >= unseenWorkMax {
		g.offset, g.work = offset, 0
		r.Storage.Appender.Unlock()
		return err
	}
	r.EndBatch()
	r.Storage.Appender.Release()
	if !gathers || offset-g.offset >= gatheredBytesMax {
		g.offset = offset
		r.Storage.Appender.CommitQuietly()
	}
	return nil
}

// durable writes any deferred effects to the AOF, and returns Storage.Synced. It is called before each acknowledgement,
// on any goroutine.
func (f *primaryLink) durable() int64 {
	if f.gathered.unwritten.Load() {
		f.r.Storage.Appender.Commit()
	}
	return f.r.Storage.Appender.Synced()
}
