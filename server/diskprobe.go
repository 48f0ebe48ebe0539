package server

import (
	"errors"
	"os"
	"sync/atomic"
	"syscall"

	"valkey/internal/clock"
	"valkey/internal/vfs"
)

// hangsAfterMs is how long a probe may take before the disk counts as hanging.
const hangsAfterMs = 10_000

// diskProbe tries, in the background, what a failover would ask of the server's disks. An idle replica asks nothing of
// them.
type diskProbe struct {
	// began is the clock.Instant at which the running probe began, or 0 if none runs.
	began atomic.Int64
	// full and readOnly are the outcome of the last probe.
	full, readOnly atomic.Bool
}

// begin runs try, unless a probe is running.
func (p *diskProbe) begin(now clock.Instant, try func() error) {
	if !p.began.CompareAndSwap(0, int64(now)) {
		return
	}
	go func() { // The goroutine ends when the disk answers. A shutdown must not wait for that.
		err := try()
		p.full.Store(vfs.IsFull(err))
		p.readOnly.Store(errors.Is(err, syscall.EROFS))
		p.began.Store(0)
	}()
}

func (p *diskProbe) hangs(now clock.Instant) bool {
	began := clock.Instant(p.began.Load())
	return began != 0 && now.MsSince(began) >= hangsAfterMs
}

// tryDisks syncs the configuration file, and writes to the AOF's folder. Either name may be empty.
//
// A server stores each new role in that file, and answers nobody meanwhile. So a sync that hangs defeats a failover,
// while one that fails does not.
func tryDisks(configFile, aofFolder string) error {
	// The configuration may have come from a named pipe, which would block without O_NONBLOCK.
	if f, err := os.OpenFile(configFile, os.O_RDONLY|syscall.O_NONBLOCK, 0); err == nil {
		_, _ = f.Sync(), f.Close() // Only the time matters.
	}
	if aofFolder == "" {
		return nil
	}
	return vfs.TryWrite(aofFolder)
}
