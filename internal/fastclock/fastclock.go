// Package fastclock is a monotonic clock that is cheap enough to be read after every command.
//
// Reading the system clock waits for all earlier instructions, and so for every outstanding cache miss. This clock
// reads the CPU's cycle counter, which does not wait, and trusts it only for a short span after each reading of the
// system clock. It therefore assumes nothing about the counter: if that jumps, changes its rate or differs between
// cores, the time is wrong by at most about that span.
package fastclock

import "time"

const (
	// spanCycles is how long the counter is trusted after a reading of the system clock: 0.1 to 0.3 ms.
	spanCycles = 1 << 19
	// rateCyclesMax is the longest interval between two readings that is used to compute the counter's rate.
	rateCyclesMax = 1 << 30
	// readCyclesMax is the most cycles that reading the system clock takes, unless the thread is interrupted.
	readCyclesMax = spanCycles / 64
	// rateShift is the number of fractional bits in Clock.rate.
	rateShift = 24
	// rateMax is the rate of a 250 MHz counter. A slower counter is taken to be broken or to have paused.
	rateMax = 4 << rateShift
)

// Clock is a monotonic clock. It belongs to one goroutine at a time.
type Clock struct {
	cycles func() uint64
	system func() int64

	// anchor is the counter's value at the last reading of the system clock, which gave anchorNs.
	anchor   uint64
	anchorNs int64
	// exact says that anchor and anchorNs were read together, without an interruption between them.
	exact bool
	// rate is the nanoseconds per cycle, shifted left by rateShift; it is 0 while unknown.
	rate   uint64
	lastNs int64
}

// New starts a clock at 0.
func New() *Clock {
	began := time.Now()
	return &Clock{cycles: cycles, system: func() int64 { return int64(time.Since(began)) }}
}

// Now returns the nanoseconds since New. It never decreases.
func (c *Clock) Now() int64 {
	now := c.cycles()
	if passed := now - c.anchor; passed < spanCycles && c.rate != 0 {
		c.lastNs = max(c.lastNs, c.anchorNs+int64(passed*c.rate>>rateShift))
	} else {
		c.lastNs = max(c.lastNs, c.read(now))
	}
	return c.lastNs
}

// read reads the system's clock, and learns the counter's rate from it.
func (c *Clock) read(now uint64) int64 {
	ns, passed := c.system(), now-c.anchor
	if passed < spanCycles {
		return ns // Too few cycles have passed to measure the rate.
	}
	exact := c.cycles()-now < readCyclesMax
	if exact && c.exact && passed < rateCyclesMax {
		if c.rate = uint64(float64(ns-c.anchorNs) / float64(passed) * (1 << rateShift)); c.rate > rateMax {
			c.rate = 0
		}
	}
	c.anchor = now
	c.anchorNs = ns
	c.exact = exact
	return ns
}
