package session

import (
	"time"

	"valkey/internal/clock"
)

// Clock is the time that commands see. The wall and monotonic clocks are read once per batch. Within a batch, time
// advances by a cheaper stopwatch (Monotonic), which is read once per command, at its end.
type Clock struct {
	// LastNs is the last reading of the stopwatch: where one command ends, the next one of the batch begins.
	LastNs int64
	// BatchNs is the stopwatch's reading at the start of the batch.
	BatchNs int64

	// read is Options.Monotonic.
	read func() int64
	// base is the stopwatch's origin if read is nil.
	base time.Time
	// batch is the time at the start of the batch, and corresponds to BatchNs.
	batch clock.Reading
	// now is the time that the current command sees throughout, also in nested calls.
	now clock.Reading
}

// Begin starts a batch at the time now.
func (k *Clock) Begin(now clock.Reading) {
	if k.read == nil && k.base.IsZero() {
		k.base = time.Now()
	}
	k.batch, k.now = now, now
	k.BatchNs = k.Monotonic()
	k.LastNs = k.BatchNs
}

// Advance sets the current command's time from a reading of the stopwatch.
func (k *Clock) Advance(ns int64) { k.now = k.batch.Add(time.Duration(ns - k.BatchNs)) }

// Now is the time of the current command, for intervals and deadlines.
func (k *Clock) Now() clock.Instant { return k.now.Instant() }

// Wall is the time of the current command, for expiry times and timestamps.
func (k *Clock) Wall() clock.Wall { return k.now.Wall() }

// Clocks is the time of the current command by both clocks.
func (k *Clock) Clocks() clock.Reading { return k.now }

// Monotonic reads the stopwatch, in nanoseconds. Unlike Now, it runs while a command does.
func (k *Clock) Monotonic() int64 {
	if k.read != nil {
		return k.read()
	}
	return int64(time.Since(k.base))
}

// Duration is the time that passed since a reading of the stopwatch, for handlers that bound their own work.
func (k *Clock) Duration(sinceNs int64) time.Duration { return time.Duration(k.Monotonic() - sinceNs) }
