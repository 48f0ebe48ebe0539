package cluster

import "time"

const (
	packetBytesMax    = 4 << 20 // of a packet that carries no client's message
	publishedBytesMax = 1 << 30 // of a channel and a message together
	linksMax          = 1 << 15 // connections of the bus
	nodesFileBytesMax = 64 << 20

	farewellMax = 200 * time.Millisecond // by which a node that does not read can delay an exit
)
