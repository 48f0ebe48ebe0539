package repl

const (
	// blockMin and blockMax bound the size of a block: a sixteenth of the backlog, so that trimming block by block
	// stays near repl-backlog-size, but enough for one write call to be worth it.
	blockMin = 16 << 10
	blockMax = 1 << 20

	// blockOverhead is what a block costs beside its bytes.
	blockOverhead = 64

	// spareBytesMax bounds the total size of the trimmed blocks that are kept for reuse. A reader that catches up frees
	// many blocks at once, and the next burst of writes needs as many.
	spareBytesMax = 32 << 20

	// trimMax is the most blocks that one call trims, so that a huge backlog left by a slow reader is freed gradually.
	trimMax = 512
)
