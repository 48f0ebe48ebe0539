package cluster

import "time"

const (
	packetBytesMax = 4 << 20 // packetBytesMax limits a packet that carries no Pub/Sub or module message.
	// publishedBytesMax limits a Pub/Sub message together with its channel, or a module's message.
	publishedBytesMax = 1 << 30
	linksMax          = 1 << 15 // linksMax is the number of bus connections at which no more are accepted.
	nodesFileBytesMax = 64 << 20

	// linkBufferBytes is the size of a link's read and write buffers. A ping in a cluster of 1,000 nodes fits.
	linkBufferBytes = 16 << 10
	batchMax        = 64 // batchMax is the most messages that are handled in one hold of the engine lock.

	// farewellMax is the longest that a peer that does not read can delay this node's exit.
	farewellMax = 200 * time.Millisecond
)
