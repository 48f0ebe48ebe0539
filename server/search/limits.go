package search

import "time"

const (
	// idleSlice is how long the indexes may read keys before the loop looks for commands again. Behind a batch of
	// commands, whose replies wait, they take half of its time: little for one GET, and enough for pipelines.
	idleSlice = 8 * time.Microsecond
	// crowdedSpan is the time of two batches of commands below which a backfill makes do with the slices behind them. A
	// loop that spins between such batches keeps a processor from the worker or from the clients.
	crowdedSpan = 200 * time.Microsecond
	// sliceSteps bounds a slice where the clock does not.
	sliceSteps = 4096

	// A batch of changes goes to the worker when it has so many changes or bytes, or is so old, or a query needs it.
	batchChanges = 1024
	batchBytes   = 256 << 10
	batchAgeMs   = 5
	// batchesMax is how many batches wait for the worker. Further changes wait as document numbers.
	batchesMax = 4
	// backlogMax is how many of those make the writers of an index's keys wait.
	backlogMax = 1 << 14

	// loansPerTurn is how many waiting queries go before the worker's next change.
	loansPerTurn = 64

	// linkingMax is the longest that queries wait for the linking that earlier ones have held up.
	linkingMax = 250 * time.Millisecond

	// recountMs is how often the memory of indexes is counted that only their workers have changed.
	recountMs = 100

	// inlineScanMax is how many keys a backfill may have left for a query in a transaction or script to finish it.
	inlineScanMax = 10_000

	// listedKeys is about how many keys one call of Keys returns.
	listedKeys = 256

	// slotGroups is how many tables the documents of an index have in a cluster, by the low bits of their slots. One for
	// each slot would take most of a megabyte for the smallest index.
	slotGroups = 1024

	// tombstonesMax is how many drops a database of a cluster remembers.
	tombstonesMax = 4096

	// A query reads so many documents, or bytes of them, in one hold of the engine lock.
	fetchRows  = 64
	fetchBytes = 256 << 10
	// rowBytes is what a row takes without its key and values.
	rowBytes = 80
	// lookupBytes is what finding one value counts against those bytes.
	lookupBytes = 64

	// bufferKept is the largest buffer that is kept for reuse.
	bufferKept = 2 * batchBytes
)
