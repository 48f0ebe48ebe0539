package tidy

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

const (
	changeGateDir = "server/engine/change"
	statesDir     = "server/engine/state"
)

// pauseQueries are the methods that tell whether a pause is in force. A call counts as a use of state.Paused.
var pauseQueries = []member{
	{"server/engine/waiting", "Pauses", "Has"},
	{"server/engine/waiting", "Pauses", "Holds"},
	{"server/engine/waiting", "Pauses", "HoldsAnySlot"},
	{"server/engine/waiting", "Pauses", "HoldsCommand"},
	{"server/engine/waiting", "Pauses", "HoldsSlot"},
	{"server/engine/waiting", "Pauses", "HoldsWriters"},
}

// stateUsers lists, for each server state that forbids changes to the data, the files below server that may name it,
// apart from change.Gate itself. Add a file only if it needs the state for something other than deciding whether the
// data may change: that is a question for change.Gate.
var stateUsers = map[string][]string{
	"StreamBlocked": {
		"strict/barrier/barrier.go", // sets the state
		"engine/effects/log.go",     // drops messages while the state is set
	},
	"Restoring": {"persist/upload.go", "persist/uploadstaged.go"}, // These set the state.
	"Unleased":  {"strict/barrier/barrier.go"},                    // This sets the state.
	"Congested": {"strict/barrier/throttle.go"},                   // This sets the state.
	"Paused": {
		// These store the client pauses, and the commands that wait for a pause to end.
		"engine/waiting/pauses.go", "engine/waiting/postponed.go",
		// These decide whether a command may run or must wait: they are rows of the engine's admission table.
		"aclsync/sync.go", "cluster/routing/router.go", "engine/checks.go", "engine/stream.go",
		// MIGRATE asks the change gate, and then checks whether its own slot is paused.
		"engine/migrate.go",
		// A hand-over or a slot move does not begin while another hand-over or move has writes paused.
		"cluster/slotmove/mover.go", "succession.go",
	},
	"Loading": {
		// These set the state, or react when it changes.
		"engine/engine.go", "persist/loading.go", "persist/replaying.go",
		// These decide whether a command may run.
		"commands/admin/config.go", "cluster/routing/strict.go", "engine/checks.go",
		// These run replayed commands exactly as they were recorded.
		"aclsync/sync.go", "cluster/shard/records.go", "engine/changing.go", "engine/nested.go", "engine/read.go",
		// These put off work that needs the whole data set.
		"cluster/shard/shard.go", "cluster/slotmove/host.go", "cluster/slotmove/mover.go", "commands/search/rounds.go",
		"persist/deciding.go", "search/step.go",
		// These run no callback of a module during a load, as in Valkey.
		"modhost/eventsources.go", "modhost/notifications.go", "modhost/threads.go", "modhost/timers.go",
		// These report the state.
		"checks.go", "host.go", "modhost/state.go",
	},
	"AsyncLoading": {
		"engine/engine.go", "persist/loading.go", // These set the state, or react when it changes.
		"commands/admin/config.go", "engine/checks.go", // These decide whether a command may run.
		"persist/deciding.go", // starts no save during the load
		"modhost/state.go",    // reports the state
	},
	"Replica": {
		// This sets the state.
		"replica/replica.go",
		// These decide whether a command may run, or where it is routed.
		"aclsync/sync.go", "cluster/routing/strict.go", "cluster/shard/records.go", "commands/scripting/run.go",
		"engine/checks.go", "sessions/departure.go", "strict/barrier/barrier.go",
		// These do work that only a primary, or only a replica, does.
		"commands/pubsub/publish.go", "commands/search/rounds.go", "engine/effects/log.go", "engine/replicating/state.go",
		"persist/meaning.go", "persist/server.go", "primary/primary.go", "sessions/keeper.go", "sessions/protector.go",
		// These apply a replica's own rules for expiry times and for maxmemory.
		"engine/parallelrules.go", "engine/read.go", "engine/reclaim/evict.go", "engine/reclaim/replicaexpiry.go",
		"engine/write.go",
		// These refuse a module's deferred writes, which the change gate alone would allow on a writable replica.
		"modhost/changes.go", "modhost/notifications.go", "modhost/task.go",
		// These report the state.
		"engine/clients.go", "host.go", "modhost/state.go",
	},
}

// checkChangeGate keeps code from deciding by itself whether the data may change, since such code would miss any state
// that is added later. The guarded states are those of change.Closing, so a new one is guarded from the start.
func checkChangeGate(users map[string][]string) func(*tree) []finding {
	return func(untyped *tree) (out []finding) {
		t, err := untyped.typed()
		if err != nil {
			return []finding{{path: changeGateDir, text: err.Error()}}
		}
		closing := t.closingStates()
		if len(closing) == 0 {
			return []finding{{path: changeGateDir, text: "Closing names no state"}}
		}
		for _, f := range t.files {
			if under(f.dir, "server") && !f.test && f.dir != changeGateDir {
				out = append(out, t.checkStatesOf(f, closing, users)...)
			}
		}
		return out
	}
}

// checkStatesOf checks f's use of the states in closing, which forbid changes to the data. It reports those that f uses
// without being listed in users, and those that it is listed for but does not use.
func (t *typedTree) checkStatesOf(f *file, closing []string, users map[string][]string) (out []finding) {
	isListed := func(state string) bool { return slices.Contains(users[state], strings.TrimPrefix(f.path, "server/")) }
	named := map[string]bool{}
	for n := range ast.Preorder(f.ast) {
		state := t.stateNamed(n)
		named[state] = true
		if slices.Contains(closing, state) && !isListed(state) {
			out = append(out, t.at(f, n.Pos(), "state.%s is read past the change gate", state))
		}
	}
	for _, state := range closing {
		if isListed(state) && !named[state] {
			out = append(out, finding{path: f.path, text: "is listed for state." + state + ", which it does not use"})
		}
	}
	return out
}

// closingStates returns the names of the server states that forbid changes to the data: those in the constant
// change.Closing.
func (t *typedTree) closingStates() (names []string) {
	for _, f := range t.sources[changeGateDir] {
		for decl := range ast.Preorder(f.ast) {
			spec, ok := decl.(*ast.ValueSpec)
			if !ok || spec.Names[0].Name != "Closing" {
				continue
			}
			for n := range ast.Preorder(spec) {
				if state := t.stateNamed(n); state != "" {
					names = append(names, state)
				}
			}
		}
	}
	return names
}

// stateNamed returns the name of the state that n reads, or "".
func (t *typedTree) stateNamed(n ast.Node) string {
	sel, ok := n.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	if c, ok := t.info.Uses[sel.Sel].(*types.Const); ok && c.Pkg().Path() == module+"/"+statesDir {
		return c.Name()
	}
	if slices.ContainsFunc(pauseQueries, func(m member) bool { return t.selects(sel, m) }) {
		return "Paused"
	}
	return ""
}
