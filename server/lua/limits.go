package lua

// The limits of the language, which scripts can tell from outside, are those of Valkey's Lua.
const (
	callsMax       = 20_000 // functions within one another, the host among them
	nestedMax      = 200    // Go functions, metamethods and coroutines within one another
	syntaxDepthMax = 200    // blocks and expressions within one another
	resultSlotsMax = 8_000  // values that a Go function may hold on the stack
	localsMax      = 200    // local variables of a function
	upvaluesMax    = 60     // variables of enclosing functions that a function uses
	registersMax   = 250    // registers of a function: locals and the values of an expression
	metaChainMax   = 100    // steps along __index or __newindex
)

// MemoryMaxDefault is the cap of a state whose host sets none.
const MemoryMaxDefault = 1 << 30

// Limits of our own, where Valkey's Lua would go on until the process has no memory.
const (
	hookEvery       = 100_000  // steps between two calls of the hook, unless the host says otherwise
	sourceBytesKept = 16 << 10 // the compiler's slices are not kept after a longer source
	scratchBytesMin = 256
	scratchBytesMax = 1 << 20 // a larger buffer for building strings is not kept
)

// Limits of the libraries.
const (
	capturesMax     = 32     // captures of a pattern
	patternDepthMax = 20_000 // quantifiers and captures of a pattern; with many more, Valkey's process has no stack left
	packDepthMax    = 16     // tables within one another that cmsgpack writes; deeper ones are nil
	integerBytesMax = 32     // bytes of an integer that struct packs, of which eight carry a value
)
