package routing

import (
	"valkey/frontend/session"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// SlotOrders carries out the subcommands of CLUSTER that operators and primaries send to move slots. Arguments are
// those after the subcommand, and errors are for the client.
type SlotOrders interface {
	// Export is CLUSTER MIGRATESLOTS, and Cancel is CLUSTER CANCELSLOTMIGRATIONS.
	Export(args [][]byte) error
	Cancel() error
	// Track handles CLUSTER SYNCSLOTS ESTABLISH from the replication stream or the append-only file.
	Track(args [][]byte) error
	// Finish is CLUSTER SYNCSLOTS FINISH.
	Finish(args [][]byte, obeyed bool) error
	// Follow applies a CLUSTER SETSLOT of the primary, once this replica knows the node that it names.
	Follow(o topology.Order)
	// Impair changes DEBUG's switches.
	Impair(change func(*slotjob.Faults))
}

// SlotImports takes what the source of an atomic migration sends.
type SlotImports interface {
	// Import is a source's CLUSTER SYNCSLOTS ESTABLISH. The client belongs to the job from then on.
	Import(cl *session.Client, args [][]byte) error
	// Announced takes the arguments of a source's CLUSTER SYNCSLOTS CAPA.
	Announced(cl *session.Client, args [][]byte)
	// Post gives an event to the job that a client belongs to.
	Post(cl *session.Client, e slotjob.Event)
}

// SlotJobs describes the slots that are moving, for replies and snapshots.
type SlotJobs interface {
	// Jobs returns the atomic migrations, to be read.
	Jobs() *slotjob.Jobs
	// Usage is what the jobs take now.
	Usage() MoveUsage
	// OpenSlots lists the slots that move key by key, in the form of a snapshot's field.
	OpenSlots() string
	// Loaded adopts what a loaded snapshot says about slots. Only a primary's open slots count.
	Loaded(imports []slotjob.Stored, openSlots string, fromPrimary bool)
}

// OrdersOf returns a server's slot mover as SlotOrders, or nil outside cluster mode.
func OrdersOf(server *engine.Parts) SlotOrders { return engine.Feature[SlotOrders](server) }

// ImportsOf returns the mover as SlotImports, or nil.
func ImportsOf(server *engine.Parts) SlotImports { return engine.Feature[SlotImports](server) }

// JobsOf returns the mover as SlotJobs, or nil.
func JobsOf(server *engine.Parts) SlotJobs { return engine.Feature[SlotJobs](server) }

// MoveUsage is what atomic migrations take of a node.
type MoveUsage struct {
	ImportBytes, ExportBytes int // of their connections' buffers
	Snapshotting             bool
}

// MoveUsageOf is zero outside cluster mode.
func MoveUsageOf(server *engine.Parts) MoveUsage {
	if jobs := JobsOf(server); jobs != nil {
		return jobs.Usage()
	}
	return MoveUsage{}
}
