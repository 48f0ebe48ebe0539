package vector

const (
	// DimMax is the most dimensions of a vector.
	DimMax = 64000

	// MMax bounds the time of one insert. A larger M acts as this one: recall gains nothing there.
	MMax = 512
	// EFConstructionMax does the same for EFConstruction.
	EFConstructionMax = 4096

	// EpsilonDefault is that of a RangeQuery that names none.
	EpsilonDefault = 0.01
	// A range's first walk keeps at least rangeCandidatesMin candidates, and each further one rangeGrowth times as many.
	rangeCandidatesMin = 64
	rangeGrowth        = 4

	// levelMax is the highest level of a graph; one node in 2^levelMax reaches it at the smallest M.
	levelMax = 24

	// sparseRatio is the most nodes that a graph keeps for each document.
	sparseRatio = 4

	// evacuateFloats is how many floats one Link moves out of a sparse graph at most.
	evacuateFloats = 1 << 16

	// stepNodes is how many candidates a walk follows at once. The second costs a few more distances, and halves the
	// waits for memory.
	stepNodes = 2
	// prefetchBytes is how much of each row a step asks for beforehand. The kernels ask for the rest.
	prefetchBytes = 512

	// pollFloats is how many floats a search reads between two calls of Query.Stop: about 30 µs.
	pollFloats = 1 << 18
)
