package vector

const (
	// DimMax is the most dimensions of a vector.
	DimMax = 64000

	// MMax caps Options.M, to bound the time of one insert. A larger M would not improve recall.
	MMax = 512
	// EFConstructionMax caps Options.EFConstruction, to bound the time of one insert.
	EFConstructionMax = 4096

	// EpsilonDefault is the Epsilon of a RangeQuery that sets none.
	EpsilonDefault = 0.01
	// A range query's first graph search keeps at least rangeCandidatesMin candidates. Each further search keeps
	// rangeGrowth times as many as the one before.
	rangeCandidatesMin = 64
	rangeGrowth        = 4

	// levelMax is the highest level of a graph; one node in 2^levelMax reaches it at the smallest M.
	levelMax = 24

	// sparseRatio is the most nodes, including tombstones, that a graph may have per live node before it is rebuilt.
	sparseRatio = 4

	// evacuateFloats limits how much vector data, in floats, one call of Link moves from the old graph to the new one
	// during a rebuild.
	evacuateFloats = 1 << 16

	// stepNodes is how many candidates a walk follows at once. Following two instead of one costs a few more distance
	// computations, but halves the waits for memory.
	stepNodes = 2
	// prefetchBytes is how much of each row a step of a walk prefetches. The distance kernels prefetch the remainder.
	prefetchBytes = 512

	// pollFloats is how many floats a search reads between two calls of Query.Stop: about 30 µs.
	pollFloats = 1 << 18
)
