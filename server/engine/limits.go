package engine

// Limits of the engine. Each has a test at the limit.
const (
	// callDepthMax bounds nested calls. EXEC, a script inside it and the script's command are three; only modules nest
	// deeper.
	callDepthMax = 64
	// callbackDepth is the part of those that is reserved for a module's callbacks, which cannot be refused.
	callbackDepth = 16
	// checksMax bounds the rows of the admission table: a set of rows is one word.
	checksMax = 64
	// gapMs is the time between two batches from which on the process has not been running: ticks come far more often.
	gapMs = 1000
	// stringMaxDefault is the longest string that a replay client may make, unless Options.StringMax is set.
	stringMaxDefault = 1 << 40
	// drawnBytes is what an element costs that is drawn by chance, at least: a reply must fit into the machine.
	drawnBytes = 64
)
