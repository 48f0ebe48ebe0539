package syncset

// A primary that is about to stop asks its sentinels for a hand-over, in either mode. It adds StoppingField to INFO,
// and publishes StoppingMessage in place of a hello. Stock sentinels ignore both.
const (
	StoppingField   = "awaits_successor"
	StoppingMessage = "stopping"
)
