package snapshot

import "time"

const (
	// DraftBytes is the size at which a draft is handed to the encoding goroutine.
	DraftBytes = 128 << 10

	// looseDrafts is how many drafts' worth of old elements lie with their values before they are emitted.
	looseDrafts = 8

	// QueueBytesMax is what waits for the encoding goroutine at most before the walk pauses.
	QueueBytesMax = 4 << 20

	// SpillFromBytes of waiting drafts start the spilling of old values to a file.
	SpillFromBytes = 8 << 20

	// MemoryBytesMax of waiting drafts, copies of values, end a job: spilling cannot keep up with the writes. The values
	// of libraries do not count, as they come whole, however large they are.
	MemoryBytesMax = 64 << 20

	// PinnedBytesMax of large values that wait as they are, uncopied, end a job for the same reason.
	PinnedBytesMax = 1 << 30

	// SpillBytesMax is how large the spill file may become before the job ends.
	SpillBytesMax = 4 << 30

	// keptBytes is how much of a pinned value is kept or read under the lock of both, and thus the longest that a write
	// and the goroutine wait for each other.
	keptBytes = 32 << 10

	// stepEntries are walked between two looks at the clock.
	stepEntries = 64
	// opaqueStepEntries are while libraries have values, each of which may take long: one bucket.
	opaqueStepEntries = 7

	// freeDraftsMax is how many empty drafts are kept for the next ones.
	freeDraftsMax = 8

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
