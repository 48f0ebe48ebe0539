package syncset

const (
	// MembersMax is how many servers a set may have, its primary included.
	MembersMax = 32
	// MeasuredMax is how many replicas a primary measures. Beyond it, the one that is silent longest is forgotten.
	MeasuredMax = 2 * MembersMax
	// AncestorsMax is how many earlier claims an [Ancestry] remembers.
	AncestorsMax = 32
	// tokenBytesMax bounds an address or an id. It fits the longest host name with a port.
	tokenBytesMax = 300
)
