package topology

import "valkey/protocol/shardlist"

// Verb is what an operator tells a node to do.
type Verb uint8

// The verbs, with the fields of an Order that each reads.
const (
	Meet           Verb = iota + 1 // uses IP, Port, BusPort
	AddSlots                       // uses Slots
	DelSlots                       // uses Slots
	FlushSlots                     // uses no fields
	SlotMigrating                  // uses Slot, ID
	SlotImporting                  // uses Slot, ID
	SlotNode                       // uses Slot, ID
	SlotStable                     // uses Slot
	Replicate                      // uses ID
	ReplicateNoOne                 // uses no fields
	Failover                       // uses no fields
	ForceFailover                  // uses no fields
	Takeover                       // uses no fields
	Forget                         // uses ID
	SoftReset                      // uses no fields
	HardReset                      // uses no fields
	SetConfigEpoch                 // uses Epoch
	BumpEpoch                      // uses no fields
	TakeSlots                      // uses Slots, which their owner has granted to this node
	Introduce                      // uses Nodes; from the sentinels of a strict cluster
	RenewID                        // uses no fields; from the sentinels of a strict cluster
)

// Order is a subcommand of CLUSTER that changes the topology.
type Order struct {
	Verb Verb
	// ID is the ID of the node that the order names.
	ID            string
	IP            string
	Port, BusPort int
	Slot          int
	Slots         *Slots
	Epoch         uint64
	Nodes         []shardlist.Node

	// FromPrimary is set if the order came in the replication stream.
	FromPrimary bool
	// HasKeys is set if this node has keys: in Slot if the verb uses Slot, or else anywhere.
	HasKeys bool
	// DryRun only checks the order, without applying it. It applies to the verbs that use Slot.
	DryRun bool
}

// Grant is a set of slots that this node has told To, the target of a migration, to take. When the target then
// announces that it owns them, this node accepts that whatever the target's config epoch.
type Grant struct {
	To    string
	Slots *Slots
}

// Ack is the offset up to which a replica has acknowledged this primary's stream.
type Ack struct {
	// ID is the replica's node ID. It is empty before Valkey 9, where replicas do not send it.
	ID     string
	Offset int64
}
