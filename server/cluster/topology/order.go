package topology

// Verb is what an operator tells a node to do.
type Verb uint8

// The verbs, with the fields of an Order that each reads.
const (
	Meet           Verb = iota + 1 // IP, Port, BusPort
	AddSlots                       // Slots
	DelSlots                       // Slots
	FlushSlots                     // none
	SlotMigrating                  // Slot, ID
	SlotImporting                  // Slot, ID
	SlotNode                       // Slot, ID
	SlotStable                     // Slot
	Replicate                      // ID
	ReplicateNoOne                 // none
	Failover                       // none
	ForceFailover                  // none
	Takeover                       // none
	Forget                         // ID
	SoftReset                      // none
	HardReset                      // none
	SetConfigEpoch                 // Epoch
	BumpEpoch                      // none
	TakeSlots                      // Slots, which their owner has granted to this node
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

	// FromPrimary is set if the order came in the replication stream.
	FromPrimary bool
	// HasKeys is set if this node has keys: in Slot if the verb uses Slot, or else anywhere.
	HasKeys bool
	// DryRun only checks the order, without applying it. It applies to the verbs that use Slot.
	DryRun bool
}

// Grant is a set of slots that this node has told To, the target of a migration, to take. The target's claim of them
// wins whatever its epoch.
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
