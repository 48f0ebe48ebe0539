package engine

// Limits of the engine. Each has a test at the limit.
const (
	// callDepthMax bounds nested calls. EXEC, a script inside it and the script's command are three; only modules nest
	// deeper.
	callDepthMax = 64
	// callbackDepth is the part of callDepthMax that is reserved for a module's callbacks, which cannot be refused.
	callbackDepth = 16
	// checksMax bounds the number of checks that admit a command, so that a set of them (rowSet) fits in one word.
	checksMax = 64
	// gapMs is the shortest gap between two batches that shows that the process was not running: ticks come far more
	// often.
	gapMs = 1000
	// stringMaxDefault is the longest string that commands from the replication stream or the AOF may create, unless
	// Options.StringMax is set.
	stringMaxDefault = 1 << 40
	// drawnBytes is the least memory that one randomly drawn element costs. DrawCount uses it to refuse a reply that the
	// machine could not hold.
	drawnBytes = 64
)
