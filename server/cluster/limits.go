package cluster

import "time"

const (
	packetBytesMax    = 4 << 20 // of a packet that carries no client's message
	publishedBytesMax = 1 << 30 // of a channel and a message together
	linksMax          = 1 << 15 // connections of the bus
	nodesFileBytesMax = 64 << 20

	linkBufferBytes = 16 << 10 // in each direction; a ping among 1,000 nodes fits
	batchMax        = 64       // messages that take the engine lock together

	farewellMax = 200 * time.Millisecond // by which a node that does not read can delay an exit
)
