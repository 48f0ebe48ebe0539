package core

// Limits on the memory that other nodes, or a hanging disk, can make a node use.
const (
	membersMax = 16384 // nodes that are known or in a handshake
	bansMax    = 16384 // forgotten nodes that are still banned
	// heldBytesMax limits the packets held for a save. Beyond it, a link that queues another packet is closed.
	heldBytesMax = 64 << 20
	textBytesMax = 256 // the length of an announced name or address
	banSecMax    = 1 << 32
)
