package replica

import (
	"sync/atomic"
	"time"

	"valkey/configs"
)

// Waking a loop, or writing to the AOF, costs more than a small batch of the stream does. So a link ends its batches
// itself, and lets their effects gather until the next tick. They are written before anybody learns of them: a loop
// commits before it replies, and the link before it acknowledges.

const (
	// gatheredBytesMax is how much of the stream may gather before it is written to the AOF.
	gatheredBytesMax = 256 << 10
	// unseenWorkMax is how long a link may work without a wait before it wakes a loop. That also wakes the runtime's
	// monitor thread, without which a busy link would keep clients waiting; see package sockets.
	unseenWorkMax = 2 * time.Millisecond
)

// gathered is what a link's batches have left undone. It belongs to the link's goroutine, except for unwritten.
type gathered struct {
	offset    int64         // The link has committed the stream up to here.
	work      time.Duration // The batches since the link last waited or woke a loop have taken this long.
	unwritten atomic.Bool   // The latest batch was allowed to leave its effects unwritten.
}

// batch is locked for commands of the stream.
func (f *primaryLink) batch(do func() error) error {
	r, g := f.r, &f.gathered
	r.Storage.Lock(false)
	start := r.Engine.Front.Monotonic()
	gathers := r.Config.Appendfsync != configs.FsyncAlways && r.Config.MinSyncReplicas == 0
	g.unwritten.Store(gathers) // This precedes the new offset, which another goroutine may acknowledge at once.
	err := errReplaced
	if r.primary == f {
		err = do()
	}
	offset := r.history.Offset()
	g.work += r.Engine.Front.Duration(start)
	if err != nil || g.work >= unseenWorkMax {
		g.offset, g.work = offset, 0
		r.Storage.Unlock()
		return err
	}
	r.EndBatch()
	r.Storage.Release()
	if !gathers || offset-g.offset >= gatheredBytesMax {
		g.offset = offset
		r.Storage.Commit()
	}
	return nil
}

// durable precedes each acknowledgement, in any goroutine. It writes what has gathered, and returns Storage.Synced.
func (f *primaryLink) durable() int64 {
	if f.gathered.unwritten.Load() {
		f.r.Storage.Commit()
	}
	return f.r.Storage.Synced()
}
