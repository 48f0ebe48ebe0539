// Package clock keeps monotonic time and wall-clock time apart, as distinct types.
//
// An [Instant] is a time of the monotonic clock, which cannot be set. Every interval and deadline uses it. A [Wall] is
// a time of the wall clock, which may jump in either direction at any moment. It is used only where the protocol or a
// file format requires it, as for expiry times and timestamps. A [Reading] of both clocks converts between them.
//
// Only [Now], [WallNow] and [Read] read a clock, so pure packages may use everything else.
package clock

import (
	"math"
	"time"
)

// Instant is a time of the monotonic clock, in milliseconds. It means nothing to another process. The zero value lies
// centuries before any reading, so it serves as "none" and as "long ago".
type Instant int64

const (
	// Start is the instant at which the process began.
	Start Instant = 18_000_000_000_000
	// Never lies after every other instant.
	Never Instant = math.MaxInt64
)

// AddMs returns t plus ms milliseconds, or Never if that overflows.
func (t Instant) AddMs(ms int64) Instant {
	if ms > int64(Never-max(t, 0)) {
		return Never
	}
	return t + Instant(ms)
}

// Add returns t plus d, with d truncated to whole milliseconds.
func (t Instant) Add(d time.Duration) Instant { return t.AddMs(d.Milliseconds()) }

// MsSince returns the milliseconds from an earlier instant to t.
func (t Instant) MsSince(earlier Instant) int64 { return int64(t - earlier) }

// SecondsSince counts the second boundaries crossed between earlier and t, which is how Valkey computes ages.
func (t Instant) SecondsSince(earlier Instant) int64 { return int64(t/1000 - earlier/1000) }

// Wall is a time of the wall clock, in Unix milliseconds.
type Wall int64

// Ms returns the Unix time in milliseconds, as replies, files and the store's expiry times have it.
func (w Wall) Ms() int64 { return int64(w) }

// Seconds returns the Unix time in seconds.
func (w Wall) Seconds() int64 { return int64(w / 1000) }

// Reading is what both clocks showed at one moment.
type Reading struct{ instantUs, wallUs int64 }

// At returns a Reading with the given times, without reading a clock.
func At(t Instant, w Wall) Reading { return Reading{int64(t) * 1000, int64(w) * 1000} }

// Instant returns the time of the monotonic clock.
func (r Reading) Instant() Instant { return Instant(r.instantUs / 1000) }

// Wall returns the time of the wall clock.
func (r Reading) Wall() Wall { return Wall(r.wallUs / 1000) }

// WallUs returns the time of the wall clock in Unix microseconds.
func (r Reading) WallUs() int64 { return r.wallUs }

// Add returns what the clocks will show d later, assuming that the wall clock does not jump.
func (r Reading) Add(d time.Duration) Reading {
	us := d.Microseconds()
	return Reading{r.instantUs + us, r.wallUs + us}
}

// Sub returns the time that has passed since an earlier reading.
func (r Reading) Sub(earlier Reading) time.Duration {
	return time.Duration(r.instantUs-earlier.instantUs) * time.Microsecond
}

// Jump returns how far the wall clock has moved against the monotonic one since an earlier reading.
func (r Reading) Jump(earlier Reading) time.Duration {
	return time.Duration(r.wallUs-earlier.wallUs)*time.Microsecond - r.Sub(earlier)
}

// After returns the first instant by which ms milliseconds have passed in full, so that no timeout ends early.
func (r Reading) After(ms int64) Instant { return Instant((r.instantUs + 999) / 1000).AddMs(ms) }

// Until returns how long to wait from r until t, but at most limit. It returns 0 if t has passed.
func (r Reading) Until(t Instant, limit time.Duration) time.Duration {
	t = min(max(t, r.Instant()), r.Instant().Add(limit)+1)
	return min(max(At(t, 0).Sub(r), 0), limit)
}

// WallOf converts t to wall-clock time, using the offset between the clocks at r. Zero, meaning none, stays zero.
func (r Reading) WallOf(t Instant) Wall {
	if t == 0 {
		return 0
	}
	return Wall(int64(t) - r.leadMs())
}

// InstantOf is the inverse of WallOf.
func (r Reading) InstantOf(w Wall) Instant {
	if w == 0 {
		return 0
	}
	return Instant(w).AddMs(r.leadMs())
}

// leadMs returns the monotonic clock minus the wall clock. It changes only when the wall clock jumps.
func (r Reading) leadMs() int64 { return (r.instantUs - r.wallUs) / 1000 }

var started = time.Now()

// Now reads the monotonic clock.
func Now() Instant { return Start.Add(time.Since(started)) }

// WallNow reads the wall clock.
func WallNow() Wall { return Wall(time.Now().UnixMilli()) }

// Read reads both clocks.
func Read() Reading {
	now := time.Now()
	return Reading{int64(Start)*1000 + now.Sub(started).Microseconds(), now.UnixMicro()}
}
