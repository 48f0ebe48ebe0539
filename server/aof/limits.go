package aof

import "time"

// The limits of the log's queue and of its patience.
const (
	// syncPeriod is how old unsynced effects get with Everysec before a sync begins.
	syncPeriod = time.Second
	// postponeMax is how long writing waits for a sync that is under way: the kernel would make the write wait for it.
	postponeMax = 2 * time.Second
	// bufferMax is how many bytes wait for that before a Commit waits as well.
	bufferMax = 64 << 20
	// blockBytes is the size of a block of the queue, of which blockSlack is left for annotations.
	blockBytes = 1 << 20
	blockSlack = 1 << 10
	// uncachedBytes is the unit in which a synced increment leaves the page cache, whose pages then serve the next writes.
	// The end of the file stays, or the next write would have to read it back.
	uncachedBytes = 2 << 20
	// spareAge is how long a spare block is kept unused, at least. It outlasts the time between two syncs.
	spareAge = 2 * syncPeriod
	// errorPeriod is how often a write error that lasts is told.
	errorPeriod = 30 * time.Second
	// manifestMax is the largest manifest that is read.
	manifestMax = 16 << 20
)
