package envelope

const (
	// A snapshot may decompress to at most expansionFree bytes, plus expansionMax for each compressed byte. LZ4 cannot
	// exceed that ratio. Zstandard can exceed it 32-fold on runs of one byte, so that a megabyte would fill the memory of
	// most machines.
	expansionFree = 1 << 30
	expansionMax  = 1024
	// tightBlockBytes is the block size to which a Writer falls back when it is about to exceed the expansion limit. No
	// compressed block is shorter than four bytes, so such blocks stay within the ratio.
	tightBlockBytes = 2 * expansionMax

	// windowMax is the largest window that a Zstandard frame may require of its reader. Valkey's frames use 2 MiB, and
	// those of the program zstd at most windowMax, unless it is given --ultra or --long.
	windowMax = 8 << 20
	// window is the window size of the Zstandard frames that a Writer produces.
	window = 1 << 20

	// blockBytes is how much a Writer compresses at once, and how much a reader asks of its source.
	blockBytes = 64 << 10
	// recentBytes is how far back a short block of an LZ4 stream finds repetitions. Indexing them takes some 2 µs.
	recentBytes = 2 << 10
)
