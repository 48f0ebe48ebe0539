package engine

// Refusal says why a command was not run. The zero Refusal means that it was not refused.
type Refusal struct {
	Kind RefusalKind
	// Err is what a client gets as the reply.
	Err error
}

// RefusalKind classifies a refusal, so that the module host can choose an errno for it.
type RefusalKind uint8

// The kinds of refusals.
const (
	RefusedByState   RefusalKind = iota // The state of the server or of the caller forbids the command.
	RefusedUnknown                      // There is no such command.
	RefusedArity                        // The number of arguments is wrong.
	RefusedDepth                        // Calls are nested too deeply.
	RefusedStreaming                    // The command needs a connection.
	RefusedMemory                       // There is no memory for the data that the command adds.
	RefusedWrite                        // The caller has forbidden writes.
	RefusedByACL                        // The user lacks a permission.
	RefusedSlot                         // The command's keys are not served by this node.
	RefusedDown                         // The cluster is down.
	RefusedDownWrite                    // The cluster is down, and serves only reads.
	RefusedChange                       // The data may not change now.
)
