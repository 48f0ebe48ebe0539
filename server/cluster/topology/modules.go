package topology

// ModuleMessage is what a module sends to the same module on other nodes.
type ModuleMessage struct {
	// Node is the ID of the receiver when sending, or of the sender when receiving. Empty means all nodes.
	Node string
	// Module is an ID derived from the module's name.
	Module uint64
	// Type is a message type that the module defines.
	Type    uint8
	Payload []byte
}

// Standing holds the parts of a node's status that a [View] does not include.
type Standing struct {
	ID string
	// Pending is set if the node is still in a handshake, or its address is unknown.
	Pending bool
	// Suspected is set if this node suspects it of having failed (PFAIL).
	Suspected  bool
	NoFailover bool
}
