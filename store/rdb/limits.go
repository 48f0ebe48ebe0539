package rdb

const (
	// sealFlushBytes is how much a Sealer gathers before it writes.
	sealFlushBytes = 256 << 10
	// A Sealer allocates a buffer of sealRoom bytes in one step once it gets a draft of at least sealRoomFrom bytes.
	// Growing by append would touch five times as much fresh memory.
	sealRoom     = sealFlushBytes + sealFlushBytes/8
	sealRoomFrom = 16 << 10
	// partBytes is the size of the parts of a PayloadParts: copying one and adding it to the checksum takes some 0.1 ms.
	partBytes = 64 << 10
	// sealBufferKept is the largest buffer that a Sealer keeps between writes.
	sealBufferKept = 1 << 20

	// compressMin is the length of the shortest string for which compression is tried.
	compressMin = 21
	// compressGain is how many bytes compression must save.
	compressGain = 4
	// compressedMax limits a string's compressed length; a string that would exceed it is written uncompressed. This
	// bounds the extra memory needed to write a huge value.
	compressedMax = 32 << 20

	// pieceBytes is how much is read at once of a large string that is saved in place (pinned) instead of copied.
	pieceBytes = 256 << 10

	// If ReadOptions.Pieces is set, a piece of a value is delivered once it has pieceElements elements or pieceRead bytes.
	// Storing that much holds the lock for a fraction of a millisecond.
	pieceElements = 64
	pieceRead     = 2 << 10

	// blockBytes is the final size of a Reader's buffers (blocks), which start at firstBlockBytes and double. An Item
	// keeps the block that it points into alive.
	blockBytes      = 256 << 10
	firstBlockBytes = 8 << 10
	// leftBlocksMax is how many blocks a Reader keeps for reuse.
	leftBlocksMax = 32
	// spareMin is the initial size of input.spare, which doubles as needed.
	spareMin = 128
	// keptElementsMax is the largest capacity of an element slice that a PayloadReader keeps for reuse.
	keptElementsMax = 4 << 10
	// emptyReadsMax is how many times in a row an io.Reader may return no bytes and no error.
	emptyReadsMax = 100
)
