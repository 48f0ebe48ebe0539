package replication

import (
	"sync/atomic"

	"valkey/internal/clock"
	"valkey/internal/vfs"
)

// hangsAfterMs is how long a sync may take before the disk counts as hanging.
const hangsAfterMs = 10_000

// fileProbe syncs the configuration file in the background, without changing it. A server stores each new role there,
// and answers nobody meanwhile. So a disk that hangs defeats a failover, while one that returns errors does not.
type fileProbe struct {
	// began is the clock.Instant at which the running sync began, or 0 if none runs.
	began atomic.Int64
}

// begin starts a sync of the named file, unless one is running.
func (p *fileProbe) begin(fsys vfs.FS, name string, now clock.Instant) {
	if name == "" || !p.began.CompareAndSwap(0, int64(now)) {
		return
	}
	go func() { // The goroutine ends when the disk answers. A shutdown must not wait for that.
		defer p.began.Store(0)
		if f, err := fsys.Open(name); err == nil {
			_, _ = f.Sync(), f.Close() // Only the time matters.
		}
	}()
}

func (p *fileProbe) hangs(now clock.Instant) bool {
	began := clock.Instant(p.began.Load())
	return began != 0 && now.MsSince(began) >= hangsAfterMs
}
