package snapshot

import "time"

const (
	// DraftBytes is the size at which a draft is handed to the encoding goroutine.
	DraftBytes = 128 << 10

	// looseDrafts is how many drafts' worth of old elements lie with their values before they are emitted, or one draft
	// for every looseValues open values if that is more: each chunk keeps a record in memory.
	looseDrafts = 8
	looseValues = 64

	// The walk pauses while one part in queueParts of the data waits for the encoding goroutine, but at least
	// queueBytesMin and at most queueBytesMax. Old values are spilled from twice that on, and slow their writers from four
	// times.
	queueParts    = 256
	queueBytesMin = 512 << 10
	queueBytesMax = 4 << 20

	// A writer waits for the spiller at most waitPerByte for each byte that it has added, and waitMax at a time. So a disk
	// that hangs slows writes to 20 MB/s, and only until the job ends.
	waitPerByte = 50 * time.Nanosecond
	waitMax     = time.Second

	// A job ends once memory has grown for it by one part in memoryParts of the data, and by memoryBytesMin: spilling
	// cannot keep up. The values of libraries do not count, as they come whole, however large they are.
	memoryParts    = 8
	memoryBytesMin = 64 << 20

	// A job also ends once its spill file is larger than the data, and than spillBytesMin.
	spillBytesMin = 4 << 30

	// spillWasteMax is how many bytes of live values are spilled at most to free one byte of a draft.
	spillWasteMax = 64

	// keptBytes is how much of a pinned value is kept or read under the lock of both, and thus the longest that a write
	// and the goroutine wait for each other.
	keptBytes = 32 << 10

	// stepEntries are walked between two looks at the clock.
	stepEntries = 64
	// bucketEntries are if more would overfill the queue, or while libraries have values, each of which may take long.
	bucketEntries = 7

	// Buffers are reused, as garbage would take more memory than they do. A draft begins with draftRoom bytes, since its
	// last entry passes DraftBytes, and grows for long elements. It is not reused beyond freeDraftBytesMax.
	draftRoom         = DraftBytes + DraftBytes/8
	freeDraftBytesMax = queueBytesMax
	// freeBytesMax bounds the usual drafts that wait to be reused, and likewise the pieces of pinned values.
	freeBytesMax = 4 * queueBytesMax
	// runBytes of one value's elements in a row show that it is being written out, and is worth a whole draft.
	runBytes = 4 << 10

	// syncBytes is after how many bytes an incremental sync begins.
	syncBytes = 4 << 20

	// loadBatches are decoded ahead of the one that is being stored.
	loadBatches = 8
	// holdTime is after how long a load releases the engine lock.
	holdTime = 200 * time.Microsecond
	// batchKeys, batchWeight (keys and elements) and batchBytes are what a batch has at most; the latter two may be passed
	// by the last item.
	batchKeys   = 512
	batchWeight = 512
	batchBytes  = 128 << 10
	// prefetchAhead is how many keys ahead their place is looked up.
	prefetchAhead = 8
	// reserveKeysMax bounds the room that is made because a stream says that so many keys follow; keyBytesMin, the least
	// that a key takes, does where the length of the snapshot is known.
	reserveKeysMax = 16 << 20
	keyBytesMin    = 3

	// SpareBytes stay free for the clients while a snapshot is loaded beside the data.
	SpareBytes = 16 << 20
	// grantBytes is the least that a load asks its Memory for.
	grantBytes = 1 << 20
	// ampleBytes have to be free for a load to decode, and to touch pages, ahead of what it stores.
	ampleBytes = 96 << 20
	// keyOverhead is about what a key takes beside its name and its value.
	keyOverhead = 32
	// Vet builds the first sampleBytes of each type of value, and one part in sampleParts of the rest.
	sampleBytes = 1 << 20
	sampleParts = 32

	// lookBytes are read at most to see whether the writer of a snapshot has lost its data.
	lookBytes = 1 << 20

	// rawBytes is how much of the spill file is read at once.
	rawBytes = 256 << 10
)
