package reload

import "time"

const (
	readyMax   = 10 * time.Second // A new process has so long to learn the primary.
	retiredMax = 16               // So many former processes may serve their clients out. Older ones drain.

	socketsMax      = 253      // Linux passes so many descriptors in one message.
	messageBytesMax = 64 << 10 // This holds their names.

	requestBytesMax = 1 << 20               // A request's options and environment may be so large.
	requestMax      = 5 * time.Second       // A request may take so long to arrive.
	acceptPause     = 50 * time.Millisecond // This follows a failed accept, as when descriptors have run out.
)
