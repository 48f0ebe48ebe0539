package snapshot

import "time"

const (
	// DraftBytes is the size at which a draft is handed to the encoding goroutine.
	DraftBytes = 128 << 10

	// Old elements collect in the drafts of their open values (see pieces) until they total looseDrafts full drafts, or
	// one draft per looseValues open values if that is more. Only then are they queued, since each queued chunk costs
	// memory.
	looseDrafts = 8
	looseValues = 64

	// The walk pauses while 1/queueParts of the data size waits for the encoding goroutine, but at least queueBytesMin and
	// at most queueBytesMax. Old values are spilled from twice that amount on, and slow their writers from four times.
	queueParts    = 256
	queueBytesMin = 512 << 10
	queueBytesMax = 4 << 20

	// A writer waits for the spiller at most waitPerByte for each byte that it has added, and waitMax at a time. So a disk
	// that hangs slows writes to 20 MB/s, and only until the job ends.
	waitPerByte = 50 * time.Nanosecond
	waitMax     = time.Second

	// A job fails once it has added 1/memoryParts of the data size to memory, and at least memoryBytesMin, since spilling
	// evidently cannot keep up. Values of C modules do not count, as they arrive whole, however large they are.
	memoryParts    = 8
	memoryBytesMin = 64 << 20

	// A job also fails once its spill file is larger than both the data and spillBytesMin.
	spillBytesMin = 4 << 30

	// spillWasteMax is how many bytes of pinned values, which their keys still hold, may be spilled to free one byte of a
	// draft.
	spillWasteMax = 64

	// keptBytes is the size of the pieces in which a pinned value is copied or read under kept's mutex. It bounds how long
	// a write and the encoder wait for each other.
	keptBytes = 32 << 10

	// stepEntries is how many entries are walked between two checks of the clock.
	stepEntries = 64
	// bucketEntries replaces stepEntries if that many entries would overfill the queue, or if the store has values of C
	// modules, each of which may take long.
	bucketEntries = 7

	// Drafts are reused, since as garbage they would take more memory. A draft is allocated with draftRoom bytes, since
	// its last entry overshoots DraftBytes, and grows for long elements. A draft larger than freeDraftBytesMax is not
	// reused.
	draftRoom         = DraftBytes + DraftBytes/8
	freeDraftBytesMax = queueBytesMax
	// freeBytesMax limits the free list of drafts, counted at their usual size, and likewise that of kept pieces.
	freeBytesMax = 4 * queueBytesMax
	// runBytes is how many bytes of elements one value must get in a row to be given a full-size draft, since it is then
	// evidently being written out.
	runBytes = 4 << 10

	// syncBytes is how many bytes are written between two incremental writebacks.
	syncBytes = 4 << 20

	// loadBatches is how many batches are decoded ahead of the one that is being stored.
	loadBatches = 8
	// holdTime is how long a load holds the engine lock at a time.
	holdTime = 200 * time.Microsecond
	// batchKeys, batchWeight (keys plus elements) and batchBytes limit the size of a load's batch. The last item may
	// exceed the latter two.
	batchKeys   = 512
	batchWeight = 512
	batchBytes  = 128 << 10
	// prefetchAhead is how many keys ahead a load prefetches hash table buckets.
	prefetchAhead = 8
	// reserveKeysMax caps the capacity that a load reserves for the number of keys that a snapshot announces. If the
	// snapshot's length is known, the cap is that length divided by keyBytesMin, the size of the smallest encoded key.
	reserveKeysMax = 16 << 20
	keyBytesMin    = 3

	// SpareBytes is how much memory stays free for clients while a snapshot is loaded beside the data.
	SpareBytes = 16 << 20
	// grantBytes is the smallest amount of memory that a load asks Memory.CanStore about at once.
	grantBytes = 1 << 20
	// ampleBytes is how much memory must be free for a load to decode, and to prefault pages, ahead of what it stores.
	ampleBytes = 96 << 20
	// keyOverhead estimates the bytes that a key takes beside its name and its value.
	keyOverhead = 32
	// To estimate memory, Vet builds the first sampleBytes of each type of value, and 1/sampleParts of the rest.
	sampleBytes = 1 << 20
	sampleParts = 32

	// lookBytes is the most that Look reads of a snapshot.
	lookBytes = 1 << 20

	// rawBytes is how much of the spill file is read at once.
	rawBytes = 256 << 10
)
