package core

import "time"

const (
	// The estimate of a full sync's time is that of a fast machine, so that a doubtful catch-up rather ends.
	fullSyncBase    = 2 * time.Second
	fullSyncPerKey  = time.Microsecond
	fullSyncPerByte = 4 * time.Nanosecond
	// A catch-up is judged by samples of 1/samplesPerSync of that time.
	samplesPerSync = 4
)

// Size describes a replica's data.
type Size struct {
	Keys, MemoryBytes int
	// SnapshotBytes is the length of its last snapshot, or 0 if that is unknown.
	SnapshotBytes int64
}

// CatchUp judges a replica's replay of the stream that it has missed. A full sync would bring it to the same offset. It
// does so sooner if the commands are short but slow, or if the link is slow and the snapshot shorter than the stream.
type CatchUp struct {
	// From and Goal are the offsets between which the replay runs.
	From, Goal int64

	// fullSync is the estimated time of a full sync, without that for sending snapshotBytes.
	fullSync      time.Duration
	snapshotBytes int64

	// work and wait are the times spent executing and receiving the stream since the offset sampled.
	sampled    int64
	work, wait time.Duration
}

// NewCatchUp returns the judge of a replay that begins now.
func NewCatchUp(from, goal int64, s Size) *CatchUp {
	fullSync := fullSyncBase + time.Duration(s.Keys)*fullSyncPerKey + time.Duration(s.MemoryBytes)*fullSyncPerByte
	return &CatchUp{From: from, Goal: goal, fullSync: fullSync, snapshotBytes: s.SnapshotBytes, sampled: from}
}

// Waited records how long the next commands took to arrive.
func (c *CatchUp) Waited(d time.Duration) { c.wait += c.bounded(d) }

// bounded keeps a single stall from filling a sample.
func (c *CatchUp) bounded(d time.Duration) time.Duration { return min(d, c.fullSync/samplesPerSync/2) }

// Pays records that more work has brought the replica to offset, and reports whether to go on.
func (c *CatchUp) Pays(offset int64, work time.Duration) bool {
	c.work += c.bounded(work)
	if c.work+c.wait < c.fullSync/samplesPerSync {
		return true
	}
	bytes := float64(max(offset-c.sampled, 1))
	rest := (c.work + c.wait).Seconds() * float64(c.Goal-offset) / bytes
	fullSync := c.fullSync.Seconds() + c.wait.Seconds()*float64(c.snapshotBytes)/bytes
	c.sampled = offset
	c.work, c.wait = 0, 0
	return rest <= fullSync
}
