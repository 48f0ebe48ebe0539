package aof

import "time"

// The log's size limits and timeouts.
const (
	// syncPeriod is the interval between fsyncs under Everysec.
	syncPeriod = time.Second
	// postponeMax is how long a write is put off for a running fsync, during which the kernel would block it.
	postponeMax = 2 * time.Second
	// bufferMax is how many bytes may be buffered during an fsync before Commit writes them anyway, and so may block.
	bufferMax = 64 << 20
	// blockBytes is the size of a block of the queue, of which blockSlack is left for annotations.
	blockBytes = 1 << 20
	blockSlack = 1 << 10
	// uncachedBytes is the unit in which an fsynced increment is dropped from the page cache, so that the next writes can
	// reuse the pages. The end of the file stays cached, or the next write would have to read it back.
	uncachedBytes = 2 << 20
	// spareAge is the minimum time for which an unused spare block is kept. It exceeds the time between two fsyncs.
	spareAge = 2 * syncPeriod
	// errorPeriod is how often a persistent write error is logged.
	errorPeriod = 30 * time.Second
	// manifestMax is the largest manifest that is read.
	manifestMax = 16 << 20
)
