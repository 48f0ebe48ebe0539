package snapshot

import "time"

const (
	// DraftBytes is the size at which a draft, a buffer of entries not yet encoded, is handed to the encoding goroutine.
	DraftBytes = 128 << 10

	// While a large collection is saved in pieces (see [pieces]), the old elements that writes change collect in its own
	// draft (buffer). These drafts are queued only once they total looseDrafts full drafts, or one for every looseValues
	// such collections if that is more, since each queued chunk costs memory.
	looseDrafts = 8
	looseValues = 64

	// The snapshot's walk over the keys pauses while 1/queueParts of the data size, clamped between queueBytesMin and
	// queueBytesMax, waits for the encoding goroutine. Overwritten values that the snapshot still needs are spilled to
	// disk from twice that amount on, and writers are slowed from four times that amount.
	queueParts    = 256
	queueBytesMin = 512 << 10
	queueBytesMax = 4 << 20

	// A writer waits for old values to be spilled to disk for at most waitPerByte per byte that it has added, and waitMax
	// at a time. So a disk that hangs slows writes to 20 MB/s.
	waitPerByte = 50 * time.Nanosecond
	waitMax     = time.Second

	// Writers stop waiting once they have added 1/slowedParts of the data size to memory, and at least slowedBytesMin,
	// since the disk evidently cannot keep up.
	slowedParts    = 8
	slowedBytesMin = 64 << 20

	// While memory is free, the spill file leaves the disk room for reservedCopies of the data: one for a dump or an AOF's
	// base, and one for the writes that are logged meanwhile.
	reservedCopies = 2
	// diskLookEvery is how often a job with a spill file checks that reserve.
	diskLookEvery = 20 * time.Millisecond

	// Memory counts as short once it cannot take shortFactor times what writers may add before the spiller catches up.
	shortFactor = 4

	// spillWasteMax keeps a draft (entry buffer) from being spilled to disk when that frees little. For each of its own
	// bytes, it may refer to at most this many bytes of large values that are still in the keyspace, and so stay in
	// memory.
	spillWasteMax = 64

	// originalPieceBytes is the size of the pieces in which a large value that a snapshot still needs is copied or read
	// under the mutex of [originals]. It bounds how long a write and the encoder wait for each other.
	originalPieceBytes = 32 << 10

	// stepEntries is how many entries are walked between two checks of the clock.
	stepEntries = 64
	// bucketEntries replaces stepEntries if that many entries would overfill the queue, or if the store has values of C
	// modules, each of which may take long.
	bucketEntries = 7

	// Drafts (buffers of entries not yet encoded) are reused, since as garbage they would take more memory. A draft is
	// allocated with draftRoom bytes, since its last entry overshoots DraftBytes, and grows for long elements. A draft
	// larger than freeDraftBytesMax is not reused.
	draftRoom         = DraftBytes + DraftBytes/8
	freeDraftBytesMax = queueBytesMax
	// freeBytesMax limits each of two free lists: that of drafts (entry buffers), counted at their usual size, and that of
	// the buffers in which [originals] saves pieces of large values.
	freeBytesMax = 4 * queueBytesMax
	// runBytes is how many bytes of elements a large collection must emit in a row before it gets a full-size draft
	// (buffer), since the snapshot is then evidently writing it out.
	runBytes = 4 << 10

	// syncBytes is how many bytes of a snapshot file are written between two requests to the kernel to write them back to
	// disk.
	syncBytes = 4 << 20

	// loadBatches is how many batches are decoded ahead of the one that is being stored.
	loadBatches = 8
	// holdTime is how long a load holds the engine lock at a time.
	holdTime = 200 * time.Microsecond
	// batchKeys, batchWeight (keys plus elements) and batchBytes limit a batch of keys that a load decodes before storing
	// them. The last item may exceed batchWeight and batchBytes.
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
	// To estimate the memory that a snapshot needs, [Vet], the dry run of a load, builds the first sampleBytes of each
	// type of value, and 1/sampleParts of the rest.
	sampleBytes = 1 << 20
	sampleParts = 32

	// lookBytes is the most bytes that [Look] reads from the start of a snapshot in search of the first key.
	lookBytes = 1 << 20

	// rawBytes is how much of the spill file is read at once.
	rawBytes = 256 << 10
)

// Limits of Compare.
const (
	// comparedKeys is how many keys are looked up in one hold of the engine lock.
	comparedKeys = 32
	// comparedFreely is how many bytes of one value may be held without asking for memory.
	comparedFreely = 1 << 20
	// comparedCopies is how many times its size such a value may take: read, decoded, built, and as garbage.
	comparedCopies = 4
)
