// Package fastclock is a monotonic clock that is cheap enough to be read after every command.
//
// The system's clock waits for all instructions before it, and so for every cache miss that is under way. This one
// reads the processor's cycle counter, which does not wait, and trusts it only for a short span after each reading of
// the system's clock. So it needs to know nothing about the counter: one that jumps, changes its rate or differs
// between cores makes the time wrong by about that span at most.
package fastclock

import "time"

const (
	// spanCycles is for how long the counter is trusted: 0.1 to 0.3 ms.
	spanCycles = 1 << 19
	// rateCyclesMax is the longest time between two readings from which the rate is taken.
	rateCyclesMax = 1 << 30
	// readCyclesMax is the most that a reading of the system's clock takes unless the thread is interrupted.
	readCyclesMax = spanCycles / 64
	// rateShift is the binary places of a rate.
	rateShift = 24
	// rateMax is that of a counter of 250 MHz. A slower one is broken, or has stood still.
	rateMax = 4 << rateShift
)

// Clock belongs to one goroutine at a time.
type Clock struct {
	cycles func() uint64
	system func() int64

	anchor   uint64 // the counter at the last reading of the system's clock
	anchorNs int64
	exact    bool   // the two were read together
	rate     uint64 // nanoseconds per cycle; 0 while that is unknown
	lastNs   int64
}

// New starts a clock at 0.
func New() *Clock {
	began := time.Now()
	return &Clock{cycles: cycles, system: func() int64 { return int64(time.Since(began)) }}
}

// Now is in nanoseconds, and never less than before.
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
		return ns // too soon to tell the rate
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
