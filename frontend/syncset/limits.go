package syncset

const (
	// MembersMax is how many servers a set may have, its primary included.
	MembersMax = 32
	// AncestorsMax is how many earlier claims an [Ancestry] remembers.
	AncestorsMax = 32
	// tokenBytesMax bounds an address or an id. It fits the longest host name with a port.
	tokenBytesMax = 300
)
