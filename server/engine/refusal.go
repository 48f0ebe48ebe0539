package engine

// Refusal is why a command has not run. The zero Refusal says that it has.
type Refusal struct {
	Kind RefusalKind
	// Err is what a client gets as the reply.
	Err error
}

// RefusalKind classifies a refusal for callers that are programs.
type RefusalKind uint8

// The kinds of refusals.
const (
	RefusedByState   RefusalKind = iota // The state of the server or of the caller forbids the command.
	RefusedUnknown                      // There is no such command.
	RefusedArity                        // The number of arguments is wrong.
	RefusedDepth                        // Calls are nested too deeply.
	RefusedStreaming                    // The command needs a connection.
	RefusedMemory                       // There is no room for what it adds.
	RefusedWrite                        // The caller has ruled writes out.
	RefusedByACL                        // The user lacks a permission.
	RefusedSlot                         // Its keys are not served here.
	RefusedDown                         // The cluster is down.
	RefusedDownWrite                    // The cluster is down, and serves only reads.
	RefusedChange                       // The data may not change now.
)
