package mux

import "time"

const (
	// InitialWindow is how many bytes each end may send on a new stream. It stays the window until the client has logged
	// in.
	InitialWindow = 64 << 10

	// The window of a client that has logged in lies between windowMin and windowMax; see WindowFor.
	windowMin = 256 << 10
	windowMax = 4 << 20

	// creditMax bounds the credit of a stream. It leaves a later release room for larger windows.
	creditMax = 1 << 30

	// The share is how many bytes a stream sends in one turn, and from how many a batch takes no further turn. When the
	// socket is full, it becomes what the network carries batchesPerSecond times a second. It grows by one part in
	// shareGrowth with each batch that has used it up. A stream with more than shareMin to send counts as backlogged.
	shareMin         = 4 << 10
	shareMax         = 256 << 10
	batchesPerSecond = 1000
	shareGrowth      = 4

	// UnsentMax is the largest TCP_NOTSENT_LOWAT of a link: a short reply waits behind so many bytes in the kernel. It is
	// well below a window, or one stream could never fill the socket, and a network that has slowed would go unnoticed.
	UnsentMax = 32 << 10

	// bufferKept is the largest buffer that Outbox.Trim leaves.
	bufferKept = 16 << 10

	// EmptyMax is how long a server keeps a link that has no stream.
	EmptyMax = 10 * time.Second
)

// WindowFor returns the window for a link's round trip: a byte for each nanosecond, which is enough for one stream to
// carry half a gigabyte a second. A larger one would only lengthen the queue in front of other streams.
func WindowFor(roundTrip time.Duration) int {
	return int(min(max(roundTrip.Nanoseconds(), windowMin), windowMax))
}
