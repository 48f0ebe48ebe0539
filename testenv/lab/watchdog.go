package lab

import (
	"context"
	"time"

	"valkey/testenv"
)

// StallMax is the longest stall that leaves the measure of a pause meaningful.
const StallMax = 100 * time.Millisecond

// WatchForStalls measures how late this machine wakes a sleeper. A pause that coincides with a long stall says nothing
// about the programs. stop must be called once, and returns the longest stall.
func WatchForStalls() (stop func() time.Duration) {
	const nap = 20 * time.Millisecond
	ctx, cancel := context.WithCancel(context.Background())
	result := make(chan time.Duration, 1)
	go func() { // It ends with stop.
		var longest time.Duration
		for last := time.Now(); ctx.Err() == nil; {
			_ = testenv.Pause(ctx, nap)
			now := time.Now()
			longest, last = max(longest, now.Sub(last)-nap), now
		}
		result <- longest
	}()
	return func() time.Duration {
		cancel()
		return <-result
	}
}
