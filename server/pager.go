package server

import (
	"context"
	"time"

	"valkey/internal/wake"
	"valkey/store"
)

// What is touched ahead of a big data set lasts for a tick of 100 ms at 160 MB/s of growth, faster than one loop fills
// memory. While it grows, small steps keep each short.
const (
	prefaultPause = 10 * time.Millisecond
	prefaultBytes = 16 << 20
)

// pager keeps a few megabytes of the arena touched ahead of its growth, so that no command waits for the kernel to zero
// a page. The server's tick wakes it: a timer of its own would be much of an idle server's cost.
//
// Its thread must not have a lower priority: on a busy machine that would wait for seconds while it holds one of the
// runtime's processors, and every collection would stop the whole server until it has run.
type pager struct {
	store *store.Store
	wake  chan struct{}
}

// tend wakes the pager if the arena has grown.
func (p pager) tend() {
	if p.store.Prefaultable(prefaultBytes) {
		wake.Up(p.wake)
	}
}

// run works until ctx ends.
func (p pager) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		}
		for ctx.Err() == nil && p.store.Prefault(prefaultBytes) > 0 {
			time.Sleep(prefaultPause)
		}
	}
}
