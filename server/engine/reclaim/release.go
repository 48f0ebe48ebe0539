package reclaim

import (
	"time"

	"valkey/internal/clock"
)

const (
	// freedPeriodMs is the minimum time for which freed memory is kept for reuse. The maximum is twice that.
	freedPeriodMs = 3000
	// releaseSlice is how many bytes go back to the system at a time: about 0.4 ms of work. Slices are releasePause
	// apart, so that they take a tenth of the time.
	releaseSlice = 4 << 20
	releasePause = 4 * time.Millisecond
)

// AgeFreed marks freed memory as idle once it has not been reused for a whole period. Each tick calls it.
func (c *Compactor) AgeFreed() {
	if now := c.front.Now(); now-c.agedMs >= freedPeriodMs {
		c.agedMs = now
		c.store.AgeFreed()
	}
}

// Release gives a slice of idle memory back to the system. It returns the time of the next slice,
// or 0 if no memory is idle.
func (c *Compactor) Release() (nextMs clock.Instant) {
	if c.store.Idle() == 0 {
		return 0
	}
	batchNs := c.front.BatchNs
	if batchNs >= c.releaseNs {
		c.store.Release(releaseSlice)
		c.releaseNs = batchNs + int64(releasePause)
	}
	return c.front.Now().Add(time.Duration(c.releaseNs-batchNs)) + 1
}
