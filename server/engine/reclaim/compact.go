package reclaim

import (
	"time"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store"
)

// Compactor returns unused memory to the system. With activedefrag it first moves the data that survived many deletions
// closer together.
type Compactor struct {
	front *session.Front
	store *store.Store

	// running is true while a round through all keys is under way.
	running bool
	// nextMs is the time at which to continue the round, or to measure the waste again.
	nextMs clock.Instant
	// begunMs is the time at which the current round began.
	begunMs clock.Instant
	// moved is the store's count of moves when the current round began.
	moved uint64

	// agedMs is the time at which AgeFreed last marked freed memory as idle.
	agedMs clock.Instant
	// releaseNs is the earliest monotonic time at which the next slice of idle memory may be released.
	releaseNs int64
}

const (
	// compactSlice is how many elements are visited between two readings of the clock.
	compactSlice = 256
	// compactLookMs is the time between two measurements of the waste.
	compactLookMs = 1000
	// compactRestTime lengthens the pause after a round that moved nothing, by this multiple of the round's duration.
	compactRestTime = 10
)

// NewCompactor returns a Compactor for a store.
func NewCompactor(front *session.Front, st *store.Store) *Compactor {
	return &Compactor{front: front, store: st}
}

// Compact moves data for active-defrag-cycle-us, and returns when to call it again, or 0. It
// takes active-defrag-cycle-max percent of the time.
func (c *Compactor) Compact() (nextMs clock.Instant) {
	cfg, now := c.front.Config, c.front.Now()
	if !cfg.Activedefrag {
		c.running = false
		return 0
	}
	if now < c.nextMs {
		return c.nextMs
	}
	if !c.running {
		c.nextMs = now + compactLookMs
		if !c.wasteful() {
			return c.nextMs
		}
		c.running, c.begunMs = true, now
		c.moved = c.store.Moves().Moved
	}
	start := c.front.Monotonic()
	slice := cfg.ActiveDefragCycleUs * int64(time.Microsecond)
	more := true
	for more && c.front.Monotonic()-start <= slice {
		more = c.store.Compact(compactSlice)
	}
	took := c.front.Monotonic() - start
	c.front.Stats.CompactNs += took
	pause := took * (100 - cfg.ActiveDefragCycleMax) / cfg.ActiveDefragCycleMax
	c.nextMs = now.Add(max(time.Millisecond, time.Duration(pause)))
	if !more {
		c.running = false
		if c.store.Moves().Moved == c.moved {
			c.nextMs = now.AddMs(compactLookMs + compactRestTime*now.MsSince(c.begunMs))
		}
	}
	return c.nextMs
}

// wasteful reports whether the unused part of the pages that hold data exceeds both configured limits.
func (c *Compactor) wasteful() bool {
	m, cfg := c.store.Memory(), c.front.Config
	waste := int64(m.Active - m.Used - m.Kept)
	return waste > cfg.ActiveDefragIgnoreBytes && waste*100 > cfg.ActiveDefragThresholdLower*int64(m.Used)
}

// Percent is the share of a core that activedefrag takes at the moment.
func (c *Compactor) Percent() int64 {
	if !c.running {
		return 0
	}
	return c.front.Config.ActiveDefragCycleMax
}

// RunningMs is for how long the current round of activedefrag has run; 0 between rounds.
func (c *Compactor) RunningMs() int64 {
	if !c.running {
		return 0
	}
	return max(c.front.Now().MsSince(c.begunMs), 0)
}
