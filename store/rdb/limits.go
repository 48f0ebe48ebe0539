package rdb

const (
	// sealFlushBytes is how much a Sealer gathers before it writes.
	sealFlushBytes = 256 << 10
	// A Sealer takes a buffer of sealRoom bytes in one step once it gets a draft of sealRoomFrom. Growing by append would
	// touch five times as much fresh memory.
	sealRoom     = sealFlushBytes + sealFlushBytes/8
	sealRoomFrom = 16 << 10
	// partBytes is the size of the parts of a PayloadParts: copying one and adding it to the checksum takes some 0.1 ms.
	partBytes = 64 << 10
	// sealBufferKept is the largest buffer that a Sealer keeps between writes.
	sealBufferKept = 1 << 20

	// compressMin is the shortest string that may become shorter.
	compressMin = 21
	// compressGain is how many bytes compression must save.
	compressGain = 4
	// compressedMax is how long a compressed string gets at most; what needs more is written as it is. It bounds the
	// memory that a huge value takes beside itself.
	compressedMax = 32 << 20

	// pieceBytes is how much of a pinned value is read at once.
	pieceBytes = 256 << 10

	// pieceElements or pieceRead bytes of a value are read at most before they are given away, if somebody takes values in
	// pieces. What is stored of them under one lock takes a fraction of a millisecond.
	pieceElements = 64
	pieceRead     = 2 << 10

	// blockBytes is how much a Reader asks for at once, firstBlockBytes how much it begins with. Items hold on to the
	// block that they came in.
	blockBytes      = 256 << 10
	firstBlockBytes = 8 << 10
	// leftBlocksMax is how many blocks a Reader keeps for reuse.
	leftBlocksMax = 32
	// spareMin is the first room for digits and decompressed strings; it doubles as they come.
	spareMin = 128
	// keptElementsMax is for how many elements a PayloadReader keeps memory.
	keptElementsMax = 4 << 10
	// emptyReadsMax is how often an io.Reader may bring nothing.
	emptyReadsMax = 100
)
