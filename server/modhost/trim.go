//go:build cgo

package modhost

// #include "abi.h"
import "C"

import (
	"context"
	"sync/atomic"
	"time"
)

// malloc keeps the pages of freed values unless they lie at the end of its heap. A trim returns them to the system,
// once the modules have freed at least trimBytesMin and at least 1/trimParts of their peak memory.
const (
	trimBytesMin = 8 << 20
	trimParts    = 4
	// A trim blocks malloc, so it is followed by a pause of trimRest times its duration.
	trimRest = 100
)

// trimmer decides when C's heap is trimmed.
type trimmer struct {
	// peakBytes is the most that the modules have held at the end of a batch since the last trim.
	peakBytes uint64
	// busy is true during a trim and the pause after it. The trimming goroutine clears it without the lock.
	busy atomic.Bool
}

func (t *trimmer) step() {
	used := usedBytes()
	t.peakBytes = max(t.peakBytes, used)
	if t.peakBytes-used < max(trimBytesMin, t.peakBytes/trimParts) || t.busy.Swap(true) {
		return
	}
	t.peakBytes = used
	host.engine.Workers.Go(func(ctx context.Context) {
		defer t.busy.Store(false)
		start := time.Now()
		C.vm_trim_heap()
		select {
		case <-ctx.Done():
		case <-time.After(trimRest * time.Since(start)):
		}
	})
}
