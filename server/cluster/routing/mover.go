package routing

import (
	"valkey/frontend/session"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// ImportTracker follows the imports that a snapshot, the replication stream or the AOF records. It is the mover, or a
// Recovery.
type ImportTracker interface {
	// Track handles CLUSTER SYNCSLOTS ESTABLISH from the replication stream or the append-only file.
	Track(args [][]byte) error
	// Finish is CLUSTER SYNCSLOTS FINISH.
	Finish(args [][]byte, replayed bool) error
	// Loaded adopts the imports and open slots that a loaded snapshot lists. openSlots is ignored unless the snapshot came
	// from this replica's primary.
	Loaded(imports []slotjob.Stored, openSlots string, fromPrimary bool)
}

// ImportTrackerOf returns a server's ImportTracker, or nil if it has none.
func ImportTrackerOf(server *engine.Parts) ImportTracker {
	return engine.Feature[ImportTracker](server)
}

// Mover is what commands and snapshots need from the code that moves slots between nodes. args are the arguments after
// the CLUSTER subcommand, and errors are replies for the client.
type Mover interface {
	// Export is CLUSTER MIGRATESLOTS, and Cancel is CLUSTER CANCELSLOTMIGRATIONS.
	Export(args [][]byte) error
	Cancel() error
	// Follow applies a CLUSTER SETSLOT from the primary, as soon as this replica knows the node that it names.
	Follow(o topology.Order)
	// Impair applies change to the faults that DEBUG injects into migrations.
	Impair(change func(*slotjob.Faults))

	// Import handles CLUSTER SYNCSLOTS ESTABLISH from a source node. From then on, cl is the import job's connection.
	Import(cl *session.Client, args [][]byte) error
	// Announced handles CLUSTER SYNCSLOTS CAPA from a source node, which may announce the size of the slots.
	Announced(cl *session.Client, args [][]byte)
	// Post delivers e to the job whose connection is cl.
	Post(cl *session.Client, e slotjob.Event)

	// Jobs returns the atomic migrations, for reading only.
	Jobs() *slotjob.Jobs
	// Usage returns the resources that the jobs currently use.
	Usage() MoveUsage
	// OpenSlots encodes the slots that are migrating or importing key by key, for an auxiliary field of a snapshot.
	OpenSlots() string
}

// MoverOf returns a server's slot mover, or nil outside cluster mode.
func MoverOf(server *engine.Parts) Mover { return engine.Feature[Mover](server) }

// MoveUsage describes the resources that atomic migrations use on a node.
type MoveUsage struct {
	// ImportBytes and ExportBytes are the sizes of the buffers of the migrations' connections.
	ImportBytes, ExportBytes int
	Snapshotting             bool
}

// MoveUsageOf returns the server's MoveUsage, which is zero outside cluster mode.
func MoveUsageOf(server *engine.Parts) MoveUsage {
	if mover := MoverOf(server); mover != nil {
		return mover.Usage()
	}
	return MoveUsage{}
}
