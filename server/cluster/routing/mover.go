package routing

import (
	"valkey/frontend/session"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// Mover moves slots between nodes, as commands and snapshots use it. Arguments are those after the subcommand of
// CLUSTER, and errors are for the client.
type Mover interface {
	// Export is CLUSTER MIGRATESLOTS, and Cancel is CLUSTER CANCELSLOTMIGRATIONS.
	Export(args [][]byte) error
	Cancel() error
	// Track handles CLUSTER SYNCSLOTS ESTABLISH from the replication stream or the append-only file.
	Track(args [][]byte) error
	// Finish is CLUSTER SYNCSLOTS FINISH.
	Finish(args [][]byte, replayed bool) error
	// Follow applies a CLUSTER SETSLOT of the primary, once this replica knows the node that it names.
	Follow(o topology.Order)
	// Impair changes DEBUG's switches.
	Impair(change func(*slotjob.Faults))

	// Import is a source's CLUSTER SYNCSLOTS ESTABLISH. The client belongs to the job from then on.
	Import(cl *session.Client, args [][]byte) error
	// Announced takes the arguments of a source's CLUSTER SYNCSLOTS CAPA.
	Announced(cl *session.Client, args [][]byte)
	// Post gives an event to the job that a client belongs to.
	Post(cl *session.Client, e slotjob.Event)

	// Jobs returns the atomic migrations, to be read.
	Jobs() *slotjob.Jobs
	// Usage is what the jobs take now.
	Usage() MoveUsage
	// OpenSlots lists the slots that move key by key, in the form of a snapshot's field.
	OpenSlots() string
	// Loaded adopts what a loaded snapshot says about slots. Only a primary's open slots count.
	Loaded(imports []slotjob.Stored, openSlots string, fromPrimary bool)
}

// MoverOf returns a server's slot mover, or nil outside cluster mode.
func MoverOf(server *engine.Parts) Mover { return engine.Feature[Mover](server) }

// MoveUsage is what atomic migrations take of a node.
type MoveUsage struct {
	ImportBytes, ExportBytes int // of their connections' buffers
	Snapshotting             bool
}

// MoveUsageOf is zero outside cluster mode.
func MoveUsageOf(server *engine.Parts) MoveUsage {
	if mover := MoverOf(server); mover != nil {
		return mover.Usage()
	}
	return MoveUsage{}
}
