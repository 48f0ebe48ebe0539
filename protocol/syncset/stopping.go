package syncset

// A primary that is about to stop asks its sentinels for a hand-over, with or without strict mode. It adds
// StoppingField to INFO, and publishes StoppingMessage on the hello channel. Stock sentinels ignore both.
const (
	StoppingField   = "awaits_successor"
	StoppingMessage = "stopping"
)
