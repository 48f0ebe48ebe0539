// Package change is the change gate. It answers one question for all code that could change the data or add to the
// replication stream: may that happen now? The states that forbid it are set elsewhere. Some are also read for other
// purposes, such as reporting the role; tools/tidy lists those readers, and refuses any other.
//
// A client's own write does not ask the gate, because it can still wait: each obstacle has a row in the admission table
// that delays or refuses it. TestClientWriteMeetsEveryObstacle in package engine checks that the two agree.
package change

import (
	"valkey/internal/invariant"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Obstacles is a set of reasons for which the data may not change.
type Obstacles uint16

// The obstacles.
const (
	NoSet      Obstacles = 1 << iota // Strict mode has no in-sync set; a write could outrank newer data in a failover.
	Restore                          // A backup is about to replace the data.
	Pause                            // Writes are paused, and another server may take over at this offset.
	SlotPause                        // Writes to some slots are paused for a slot migration.
	Congestion                       // The in-sync replicas are behind.
	Load                             // The data is still being loaded.
	AsyncLoad                        // New data is being loaded while the old data is served.
	Replica                          // The server is a replica, so the primary decides on changes.
	NoLease                          // The primary may have been replaced, and a change would then cost it a full sync.

	// All is the set of all obstacles.
	All Obstacles = 1<<iota - 1
)

// Author is a source of changes. Its value is the set of obstacles that stop it.
type Author Obstacles

// The sources of changes, each defined by the obstacles that stop it.
const (
	// Command is a command that has passed the admission checks for a write, including everything that it calls. It cannot
	// be undone, so a pause that begins meanwhile lets it finish.
	Command = Author(NoSet | Restore)
	// Unadmitted is running code that was not admitted as a write command, such as a module's callback.
	Unadmitted = Command | Author(Pause)
	// Background is a module's timer or thread that has yet to start, and so can still wait.
	Background = Unadmitted | Author(SlotPause|Congestion|NoLease)
	// Expiry is the deletion of expired keys that reads come across, and Sweep is active expiry in the background.
	Expiry = Unadmitted | Author(Load|Replica|NoLease)
	Sweep  = Expiry | Author(Congestion)
	// Eviction deletes keys to make room for writes, and Shrinking does so to bring memory down to maxmemory. Neither may
	// run during a load, or the rest of an append-only file would be applied to missing keys.
	Eviction  = Unadmitted | Author(Load|AsyncLoad|NoLease)
	Shrinking = Eviction | Author(Congestion)
	// Migration deletes the keys that MIGRATE has delivered.
	Migration = Unadmitted | Author(Replica)
	// Replacement replaces the data with a restored backup.
	Replacement = Author(NoSet | Pause | Load | AsyncLoad | Replica)
	// Message adds something to the replication stream that changes no data. Heartbeat is a Message that is not urgent,
	// and so also stops during a pause.
	Message   = Author(NoSet | Replica)
	Heartbeat = Message | Author(Pause)
)

// Closing is the server states that can forbid changes to the data: whenever there is an obstacle, at least one of them
// is set.
const Closing = state.StreamBlocked | state.Restoring | state.Paused | state.Congested | state.Loading |
	state.AsyncLoading | state.Replica | state.Unleased

// Gate decides, for one server, who may change the data now. The engine lock guards it.
type Gate struct {
	states *state.Register
	pauses *waiting.Pauses
}

// New returns a Gate, which decides from the server's states and pauses who may change the data.
func New(states *state.Register, pauses *waiting.Pauses) *Gate {
	return &Gate{states: states, pauses: pauses}
}

// Allows reports whether the given source of changes may change the data now.
func (g *Gate) Allows(by Author) bool { return g.Obstacles(by) == 0 }

// Obstacles returns the reasons why the given source of changes may not change the data now.
func (g *Gate) Obstacles(by Author) Obstacles {
	if !g.states.Any(Closing) {
		return 0
	}
	return g.current() & Obstacles(by)
}

func (g *Gate) current() Obstacles {
	return NoSet.when(g.states.Any(state.StreamBlocked)) |
		NoLease.when(g.states.Any(state.Unleased)) |
		Restore.when(g.states.Any(state.Restoring)) |
		Pause.when(g.pauses.Holds(waiting.Writes|waiting.All)) |
		SlotPause.when(g.pauses.HoldsAnySlot()) |
		Congestion.when(g.states.Any(state.Congested)) |
		Load.when(g.states.Any(state.Loading)) |
		AsyncLoad.when(g.states.Any(state.AsyncLoading)) |
		Replica.when(g.states.Any(state.Replica))
}

// Passed asserts that no obstacle forbade a change that has just been made. A load builds the data, and needs no
// permission.
func (g *Gate) Passed() {
	if invariant.Enabled && !g.states.Any(state.Loading) {
		invariant.Check(g.Allows(Command), "change: the data has changed despite the obstacles %b", g.Obstacles(Command))
	}
}

// Has reports whether o contains any of the obstacles in some.
func (o Obstacles) Has(some Obstacles) bool { return o&some != 0 }

func (o Obstacles) when(condition bool) Obstacles {
	if condition {
		return o
	}
	return 0
}
