package lua

// Limits of the language. Scripts can observe them, so they equal those of Valkey's Lua.
const (
	callsMax       = 20_000 // depth of nested calls, counting the host's frame
	nestedMax      = 200    // depth of nested Go functions, metamethods and coroutines
	syntaxDepthMax = 200    // depth of nested blocks and expressions
	resultSlotsMax = 8_000  // values that a Go function may hold on the stack
	localsMax      = 200    // local variables of a function
	upvaluesMax    = 60     // variables of enclosing functions that a function uses
	registersMax   = 250    // registers of a function: locals and the values of an expression
	metaChainMax   = 100    // steps along __index or __newindex
)

// MemoryMaxDefault is the memory limit of a state whose Options.MemoryMax is 0.
const MemoryMaxDefault = 1 << 30

// Limits that Valkey's Lua does not have, and without which it runs until the process is out of memory.
const (
	hookEvery = 100_000 // hookEvery is the default number of steps between two calls of the hook.
	// sourceBytesKept is the longest source after which the compiler's buffers are kept for reuse.
	sourceBytesKept = 16 << 10
	scratchBytesMin = 256
	scratchBytesMax = 1 << 20 // scratchBytesMax is the largest string-building buffer that is kept for reuse.
)

// Limits of the libraries.
const (
	capturesMax     = 32     // captures of a pattern
	patternDepthMax = 20_000 // quantifiers and captures in a pattern; many more would overflow Valkey's C stack
	packDepthMax    = 16     // depth of nested tables that cmsgpack encodes; deeper ones become nil
	integerBytesMax = 32     // size of an integer in struct.pack; only eight bytes carry the value
)
