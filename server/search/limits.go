package search

import "time"

const (
	// idleSlice is how long the indexes may read keys in an idle event loop before it polls for commands again. After a
	// batch of commands, whose replies are waiting, they get half of that batch's run time instead: little after one GET,
	// but enough to keep up with pipelines.
	idleSlice = 8 * time.Microsecond
	// crowdedSpan is the threshold for a busy event loop. If two batches of commands arrive within it, a backfill runs
	// only in the time slice after each batch, not while the loop is idle. Spinning between such batches would take a
	// processor from the index worker or the clients.
	crowdedSpan = 200 * time.Microsecond
	// sliceSteps bounds the steps in one slice of work, in case the clock does not end the slice first.
	sliceSteps = 4096

	// A batch of changes goes to the worker when it reaches batchChanges changes, batchBytes bytes or an age of
	// batchAgeMs, or when a query needs it.
	batchChanges = 1024
	batchBytes   = 256 << 10
	batchAgeMs   = 5
	// batchesMax is the most batches that may be queued for the worker. Further changes stay in Index.dirty.
	batchesMax = 4
	// backlogMax is the number of dirty documents above which clients' writes to the index's keys are delayed.
	backlogMax = 1 << 14

	// loansPerTurn is the most waiting queries that the worker lets read the index before it makes its next change to it.
	loansPerTurn = 64

	// linkingMax is the longest that the worker keeps queries waiting while it catches up on linking vectors into graphs,
	// work that earlier queries have delayed.
	linkingMax = 250 * time.Millisecond

	// recountMs is how often the memory of all indexes is recounted, to pick up changes made by their workers.
	recountMs = 100

	// inlineScanMax is the most keys that a query in a transaction or script scans to finish a backfill. If more are left,
	// the query fails.
	inlineScanMax = 10_000

	// listedKeys is about how many keys one call of Keys returns.
	listedKeys = 256

	// slotGroups is the number of hash tables over which an index spreads its documents in a cluster, by the low bits of
	// the slot. One table per slot would take most of a megabyte even for the smallest index.
	slotGroups = 1024

	// tombstonesMax is how many dropped definitions each database remembers in a cluster.
	tombstonesMax = 4096

	// fetchRows and fetchBytes limit the documents and the bytes that a query reads each time it takes the engine lock.
	fetchRows  = 64
	fetchBytes = 256 << 10
	// rowBytes is the size of a Row without its key and values.
	rowBytes = 80
	// lookupBytes is the cost of looking up one value, as charged against fetchBytes.
	lookupBytes = 64

	// bufferKept is the largest buffer that is kept for reuse.
	bufferKept = 2 * batchBytes
)
