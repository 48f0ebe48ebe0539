package core

// Limits of what other nodes, or a disk that hangs, can make a node hold.
const (
	membersMax   = 16384    // nodes that are known or being met
	bansMax      = 16384    // forgotten nodes
	heldBytesMax = 64 << 20 // packets that wait for a save; beyond it their links are closed
	textBytesMax = 256      // an announced name
	banSecMax    = 1 << 32
)
