package mux

import "time"

const (
	// InitialWindow is how many bytes each end may send on a new stream. It stays the window until the client has logged
	// in.
	InitialWindow = 64 << 10

	// The window of a client that has logged in lies between windowMin and windowMax; see WindowFor.
	windowMin = 256 << 10
	windowMax = 4 << 20

	// creditMax bounds the credit of a stream. It is far above windowMax, so that a later release can use larger windows.
	creditMax = 1 << 30

	// A stream's share is how many bytes it may send before the next stream's turn. It lies between shareMin and shareMax,
	// and also limits the size of a batch. When the socket is full, the share is set to the send rate divided by
	// batchesPerSecond. It grows by 1/shareGrowth after each batch that reaches the share without filling the socket. A
	// stream with more than shareMin to send counts as backlogged.
	shareMin         = 4 << 10
	shareMax         = 256 << 10
	batchesPerSecond = 1000
	shareGrowth      = 4
	// repeatsMax is how many further turns in a row a stream may get; see Outbox.requeue.
	repeatsMax = 7

	// UnsentMax is the largest TCP_NOTSENT_LOWAT of a link, which bounds the bytes that a short reply waits behind in the
	// kernel. It is well below a window: otherwise a single stream could never fill the socket, and a slower network would
	// go unnoticed.
	UnsentMax = 32 << 10

	// bufferKept is the largest buffer capacity that Outbox.Trim does not free.
	bufferKept = 16 << 10

	// historyMax bounds the memory for a link's unacknowledged data, and exceeds what the kernels usually buffer.
	// strangerHistoryMax replaces it on a server until a client of the link has logged in.
	historyMax         = 32 << 20
	strangerHistoryMax = 2 * InitialWindow
	// mergedMax is the length up to which the history joins batches, and sparesMax how many buffers it keeps for reuse.
	mergedMax = 32 << 10
	sparesMax = 16
	// owedMax is the amount of data whose acknowledgement is worth a write of its own.
	owedMax = 512 << 10

	// EmptyMax is how long a server keeps a link that has no stream.
	EmptyMax = 10 * time.Second
	// unpingedMax replaces Ping.Unreachable for a front port that sends no pings.
	unpingedMax = time.Minute
	// PaddingPongs is how many pongs answer Outbox.Pad. They fill a jumbo frame.
	PaddingPongs = 1024
	// pongBacklogMax is the length of an unsent batch beyond which Responder.Sweep adds nothing to it.
	pongBacklogMax = 4 * shareMax
	// sweepGapMax is the most that the time between two calls of Responder.Sweep counts. The server was busy for the rest.
	sweepGapMax = 200 * time.Millisecond
)

// WindowFor returns the flow-control window for a link's round-trip time: one byte per nanosecond, which is enough for
// one stream to carry half a gigabyte a second. A larger window would only lengthen the queue ahead of other streams.
func WindowFor(roundTrip time.Duration) int {
	return int(min(max(roundTrip.Nanoseconds(), windowMin), windowMax))
}
