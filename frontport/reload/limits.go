package reload

import "time"

const (
	// readyMax is how long a new process may take to learn the primary's address.
	readyMax = 10 * time.Second
	// retiredMax limits how many processes that a reload has replaced may keep serving their clients. Older ones are told
	// to drain.
	retiredMax = 16

	// pathBytesMax is the longest path of a Unix socket on Linux.
	pathBytesMax = 107
	// socketsMax is the most descriptors that Linux passes in one message.
	socketsMax = 253
	// messageBytesMax is the size of the buffer for one message: the sockets' names, or new settings.
	messageBytesMax = 64 << 10

	// requestBytesMax limits the size of a reload request's arguments and environment.
	requestBytesMax = 1 << 20
	// requestMax is the timeout for reading a reload request.
	requestMax = 5 * time.Second
	// lendMax is the timeout for passing the ports of a cluster's shards to another process.
	lendMax = 2 * time.Second
	// acceptPause is the delay after a failed accept, as when descriptors have run out.
	acceptPause = 50 * time.Millisecond
)
