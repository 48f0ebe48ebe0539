package server

import (
	"context"
	"time"

	"valkey/internal/wake"
	"valkey/server/engine/reclaim"
	"valkey/store"
)

// The pager keeps prefaultBytes of memory faulted in beyond the end of a big data set. That lasts for a tick of 100 ms
// at 160 MB/s of growth, which is faster than one event loop fills memory. While the data grows, the pager runs every
// prefaultPause, so that each step stays short.
const (
	prefaultPause = 10 * time.Millisecond
	prefaultBytes = 16 << 20
)

// pager faults in a few megabytes of the arena ahead of its growth, so that no command waits for the kernel to zero a
// page. The server's tick wakes it, because a separate timer would be much of an idle server's CPU cost.
//
// Its thread must not have a lower priority. On a busy machine such a thread could wait for seconds while it holds one
// of the runtime's processors, and every garbage collection would stop the whole server until it has run.
type pager struct {
	store    *store.Store
	headroom reclaim.Headroom
	wake     chan struct{}
}

// tend wakes the pager, which faults in memory ahead of use, if the store's arena has grown.
func (p pager) tend() {
	if p.store.Prefaultable(prefaultBytes) > 0 && !p.headroom.Tight() {
		wake.Up(p.wake)
	}
}

// run faults pages in whenever the pager is woken, until ctx ends.
func (p pager) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		}
		for ctx.Err() == nil && p.step() {
			time.Sleep(prefaultPause)
		}
	}
}

// step faults pages in, and reports whether there were any. They may never be used, so it takes none near the process's
// memory limit.
func (p pager) step() bool {
	n := p.store.Prefaultable(prefaultBytes)
	return n > 0 && p.headroom.Pages(n) && !p.headroom.Tight() && p.store.Prefault(prefaultBytes) > 0
}
