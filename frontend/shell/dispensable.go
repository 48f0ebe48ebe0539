package shell

import (
	"context"
	"math"
	"os"
	"sync"
	"time"
)

const (
	// Dispensable memory must leave 1/marginParts of every memory limit free, and at least marginMin bytes.
	marginParts = 8
	marginMin   = 64 << 20
	// fillBytesPerMs is more than a process can make resident in a millisecond. Free memory is read often enough that it
	// cannot run out at that rate, and at least every guardPeriodMax, since limits can change.
	fillBytesPerMs = 8 << 20
	guardPeriodMax = 250 * time.Millisecond
)

// Guard watches over dispensable memory, which must be the first to go. It blocks until memory is short or ctx ends,
// and by then has called release, which must return that memory to the system without taking the engine lock. Heap and
// Pages also call release before they grant anything that would make memory short. Only the latest Guard has that link.
//
// Guard polls the kernel, because most commands and all other processes allocate without asking. Under a limit on
// mappings memory always counts as short, as the Go runtime never unmaps its heap.
func (h *Headroom) Guard(ctx context.Context, release func()) {
	release = sync.OnceFunc(release)
	h.dispensable.Store(&release)
	defer h.dispensable.CompareAndSwap(&release, nil)
	defer release()
	for {
		spare := surplus()
		if spare < 0 || h.Mappable() != math.MaxInt {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(min(time.Duration((spare+marginMin)/fillBytesPerMs)*time.Millisecond, guardPeriodMax)):
		}
	}
}

// makeRoom releases the dispensable memory unless n more bytes fit beside it.
func (h *Headroom) makeRoom(n int) {
	if release := h.dispensable.Load(); release != nil && surplus() < n {
		(*release)()
	}
}

// surplus returns the bytes that are free beyond the margin of the tightest limit. Swap does not count as free.
func surplus() int {
	meminfo, _ := os.ReadFile("/proc/meminfo") // Without the file the machine sets no limit.
	least := machineRoom(meminfo).surplus() - figure(meminfo, "SwapFree:")<<10
	for _, group := range memoryGroups() {
		least = min(least, group.room(math.MaxInt).surplus())
	}
	return least
}

func (r room) surplus() int { return r.free - max(r.limit/marginParts, marginMin) }
