package syncset

const (
	// MembersMax is how many servers an in-sync set may have, its primary included.
	MembersMax = 32
	// MeasuredMax is the number of replicas whose acknowledgement delay a primary measures. Beyond it, the replica that
	// has been silent longest is forgotten.
	MeasuredMax = 2 * MembersMax
	// AncestorsMax is how many earlier claims (a group's right to issue in-sync sets) an [Ancestry] remembers.
	AncestorsMax = 32
	// tokenBytesMax bounds an address or an id. It fits the longest host name with a port.
	tokenBytesMax = 300
)
