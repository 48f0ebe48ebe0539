package benchmark

import (
	"sync/atomic"
	"time"
)

// pace implements --rps by spreading the requests of all connections evenly over time.
type pace struct {
	// every is the interval between two consecutive requests, across all connections.
	every time.Duration
	// next is the earliest send time not yet reserved, in nanoseconds since run.start.
	next atomic.Int64
}

// paceBurst limits how far the run catches up after falling behind schedule, so that a server that was slow is not
// flooded afterwards.
const paceBurst = 100 * time.Millisecond

// turn reserves the next send time and returns it. The time may be in the past.
func (p *pace) turn(now time.Duration) time.Duration {
	for {
		next := p.next.Load()
		at := max(next, int64(now-paceBurst))
		if p.next.CompareAndSwap(next, at+int64(p.every)) {
			return time.Duration(at)
		}
	}
}
