package store

import (
	"sync/atomic"

	"valkey/internal/clock"
	"valkey/internal/splitmix"
	"valkey/store/mem"
)

// Every entry has a 24-bit age for eviction. Under LRU it is the time of the last access in seconds. Under LFU it is
// that time in minutes (16 bits) and a counter (8 bits) that grows logarithmically with accesses and decays with time.
// Both times wrap around, so only differences are meaningful. The eviction policy decides how the bits are read; as in
// Valkey, entries are not converted when the policy changes.

const (
	// lfuFresh is the LFU counter of a new entry. It is above zero so that new keys are not evicted at once.
	lfuFresh     = 5
	lfuMax       = 255
	msPerSecond  = 1000
	msPerMinute  = 60 * msPerSecond
	unitInterval = 1.0 / (1 << 53)
)

// Aging configures how entries track their use for eviction: by recency (LRU) or by frequency (LFU).
type Aging struct {
	LFU bool
	// LogFactor is lfu-log-factor: the higher it is, the more accesses each increment of the LFU counter takes.
	LogFactor int
	// DecayMinutes is lfu-decay-time: the idle minutes after which the LFU counter drops by one; 0 means never.
	DecayMinutes int
}

// SetAging sets how entries age from now on.
func (s *Store) SetAging(a Aging) { s.aging = a }

// SetClock sets the store's time, once per batch of commands. Deadlines use the wall clock, and LRU/LFU ages the
// monotonic clock.
func (s *Store) SetClock(at clock.Reading) {
	s.env.Now = at.Wall().Ms()
	now := at.Instant()
	s.seconds = uint32(now/msPerSecond) & ageMask
	s.minutes = uint16(now / msPerMinute)
}

func (s *Store) freshAge() uint32 {
	if s.aging.LFU {
		return uint32(s.minutes)<<8 | lfuFresh
	}
	return s.seconds
}

// Touch records an access to the entry, for LRU or LFU.
func (e Entry) Touch() {
	e.setHeader(e.s.touched(e.header(), &e.s.rng))
}

// TouchShared is Touch for goroutines that read the store concurrently, each with its own rng. Only the age bits
// change, so other readers may load the header meanwhile. An unchanged header is not written, so that the cores can
// share a hot key's cache line.
func (e Entry) TouchShared(rng *uint64) {
	at := mem.At[uint64](e.s.arena, e.ref)
	for {
		old := atomic.LoadUint64(at)
		now := uint64(e.s.touched(header(old), rng))
		if now == old || atomic.CompareAndSwapUint64(at, old, now) {
			return
		}
	}
}

// touched returns h with its age updated for one access.
func (s *Store) touched(h header, rng *uint64) header {
	if !s.aging.LFU {
		return h.withAge(s.seconds)
	}
	return h.withAge(uint32(s.minutes)<<8 | uint32(s.bump(s.decayed(h.age()), rng)))
}

// Idle returns the seconds since the last use, under LRU.
func (e Entry) Idle() int { return int((e.s.seconds - e.header().age()) & ageMask) }

// Freq returns the entry's LFU counter, after decay.
func (e Entry) Freq() int { return int(e.s.decayed(e.header().age())) }

// SetIdle sets the seconds since the last access. It does nothing under LFU.
func (e Entry) SetIdle(seconds uint32) {
	if !e.s.aging.LFU {
		e.setHeader(e.header().withAge(e.s.seconds - min(seconds, ageMask)))
	}
}

// SetFreq sets the LFU counter. It does nothing under LRU.
func (e Entry) SetFreq(counter uint8) {
	if e.s.aging.LFU {
		e.setHeader(e.header().withAge(uint32(e.s.minutes)<<8 | uint32(counter)))
	}
}

func (s *Store) decayed(age uint32) uint8 {
	count := uint8(age)
	if s.aging.DecayMinutes == 0 {
		return count
	}
	lost := int(s.minutes-uint16(age>>8)) / s.aging.DecayMinutes
	if lost > int(count) {
		return 0
	}
	return count - uint8(lost)
}

// bump increments an LFU counter, with a probability that falls as the counter rises.
func (s *Store) bump(count uint8, rng *uint64) uint8 {
	if count == lfuMax {
		return count
	}
	above := max(0, float64(count)-lfuFresh)
	if p := 1 / (above*float64(s.aging.LogFactor) + 1); float64(splitmix.Next(rng)>>11)*unitInterval < p {
		count++
	}
	return count
}

// coldness is the entry's eviction score: entries with higher scores are evicted first.
func (e Entry) coldness() uint64 {
	if e.s.aging.LFU {
		return uint64(lfuMax - e.Freq())
	}
	return uint64(e.Idle())
}
