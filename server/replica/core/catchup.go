package core

import "time"

const (
	// The estimate of a full sync's time is that of a fast machine, so that a doubtful catch-up rather ends.
	fullSyncBase    = 4 * time.Second
	fullSyncPerKey  = time.Microsecond
	fullSyncPerByte = 4 * time.Nanosecond
	// A catch-up is judged after each 1/samplesPerSync of that time, so that one stall does not end it.
	samplesPerSync = 4
)

// CatchUp judges a replica's replay of the stream that it has missed. A full sync would bring it to the same offset,
// and sooner if the commands are short but slow. Only the time of execution counts, since a slow link delays a full
// sync even more.
type CatchUp struct {
	// From and Goal are the offsets between which the replay runs.
	From, Goal int64

	fullSync time.Duration
	// work is the time spent on the stream since the offset sampled.
	sampled int64
	work    time.Duration
}

// NewCatchUp returns the judge for a replica whose keys take dataBytes of memory.
func NewCatchUp(from, goal int64, keys, dataBytes int) *CatchUp {
	fullSync := fullSyncBase + time.Duration(keys)*fullSyncPerKey + time.Duration(dataBytes)*fullSyncPerByte
	return &CatchUp{From: from, Goal: goal, fullSync: fullSync, sampled: from}
}

// Pays records that more work has brought the replica to offset, and reports whether to go on.
func (c *CatchUp) Pays(offset int64, work time.Duration) bool {
	c.work += work
	if c.work < c.fullSync/samplesPerSync {
		return true
	}
	rate := float64(offset-c.sampled) / c.work.Seconds()
	c.sampled, c.work = offset, 0
	return float64(c.Goal-offset) <= rate*c.fullSync.Seconds()
}
