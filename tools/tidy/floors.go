package tidy

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// floorT is the floor (see room) of test support. It may import anything, and only tests may import it.
const floorT = 100

// forAllTests lists the packages of test support that internal tests may import too, so that all tests share the
// polling helpers and the faulty disks.
var forAllTests = []string{"testenv", "internal/vfs/vfstest"}

// floorMain is the import layer ("floor") of the main packages in cmd.
const floorMain = 11

// room is a package, or a tree of packages, with the rules for what it may import. Rooms are stacked in numbered floors
// (layers), and imports go downwards. ARCHITECTURE.md draws the same picture.
type room struct {
	// path is a folder: "server" is that package alone, and "store/..." is store and all packages below it.
	path string
	// floor is the layer of this room's packages. They may import those on lower floors.
	floor int
	// may lists the only rooms that this one may import, which may be on its own floor. nil allows every lower floor.
	may []string
	// never lists folders that the room must not import, whatever their floor.
	never []string
	// pure forbids goroutines, locks, sockets, files, clocks and unseeded randomness.
	pure bool
	// same lets the packages of this room import one another.
	same bool
}

// anyRoom lists the packages that every other may import: self-contained helpers that do nothing unless called.
var anyRoom = []string{
	"internal/invariant", "internal/double", "internal/glob", "internal/hosts", "internal/integer", "internal/slot",
	"internal/splitmix", "internal/textfile", "internal/wake", "internal/golden", "internal/crmath", "internal/searched",
	"internal/clock", "protocol/syncset", "protocol/outlook", "protocol/keep", "frontend/netloop/flow",
	"protocol/mux", "frontend/timers", "internal/bytequeue", "protocol/shardlist", "frontend/rejoin", "frontend/absence",
	"protocol/archival", "internal/backoff",
}

// controlPlane and dataPlane must not import each other. They share only frontend, protocol, configs and testenv.
var (
	controlPlane = []string{"frontport", "quorum", "sentinel"}
	dataPlane    = []string{"store", "server"}
)

// quorumBase lists the subpackages of quorum/core that the rest of it builds on.
var quorumBase = []string{"quorum/core/peers", "quorum/core/roster", "quorum/core/wire"}

// monitorStages lists the monitor's packages in the order in which data flows. A stage imports only earlier ones.
var monitorStages = []string{
	"sentinel/warning", "sentinel/ledger", "sentinel/monitor/env", "sentinel/monitor/observe",
	"sentinel/monitor/classify", "sentinel/monitor/insync", "sentinel/monitor/rehearsal", "sentinel/monitor/candidate",
	"sentinel/monitor/outside", "sentinel/monitor/rollcall", "sentinel/monitor/verdict", "sentinel/monitor/members",
	"sentinel/monitor/failover",
}

// clusterParts lists the packages below server/cluster/core. Each may import those before it.
var clusterParts = []string{"server/cluster/topology", "server/cluster/wire", "server/cluster/nodesfile"}

// searchParts lists the packages that a search index is built from.
var searchParts = []string{
	"store/...", "server/search/schema", "server/search/tag", "server/search/numeric", "server/search/text",
	"server/search/geo", "server/search/vector", "server/search/query", "server/search/plan",
}

// engineParts lists the packages that the engine is built from. Each part may import those before it.
var engineParts = []string{
	"configs", "frontend/command", "frontend/resp", "frontend/session", "store/...", "store/packed", "server/metrics",
	"server/repl", "server/engine/state", "server/engine/audit", "server/engine/observe", "server/engine/cmdstats",
	"server/engine/replicating", "server/engine/effects", "server/engine/waiting", "server/engine/change",
	"server/engine/watching", "server/engine/hotkeys", "server/engine/keyspace", "server/engine/reclaim",
}

// enginePart returns the import rules for one of engineParts.
func enginePart(path string) room { return layer(engineParts, path, 3) }

// layer returns the import rules for path: it must be pure, and may import the entries before it in list.
func layer(list []string, path string, floor int) room {
	return room{path: path, floor: floor, may: before(list, path), pure: true}
}

func before(list []string, path string) []string { return list[:slices.Index(list, path)] }

// pureFamily returns the import rules for a package of commands that needs nothing but the engine, and may use no I/O,
// clock or concurrency.
func pureFamily(name string) room {
	return room{path: "server/commands/" + name, floor: 5, never: controlPlane, pure: true}
}

// engineFeature is what a package that attaches to the engine may import, beside its own parts.
var engineFeature = append([]string{"server/engine"}, engineParts...)

// rooms is the table of import rules for all packages. If several paths match a package, the most specific one applies.
var rooms = []room{
	{path: "internal/invariant", floor: 0, may: []string{}},
	{path: "internal/backoff", floor: 0, may: []string{}, pure: true},
	{path: "internal/bytequeue", floor: 0, may: []string{}},
	{path: "internal/crmath", floor: 0, may: []string{}, pure: true},
	{path: "internal/double", floor: 0, may: []string{}, pure: true},
	{path: "internal/glob", floor: 0, may: []string{}, pure: true},
	{path: "internal/hosts", floor: 0, may: []string{}, pure: true},
	{path: "internal/slot", floor: 0, may: []string{}, pure: true},
	{path: "internal/integer", floor: 0, may: []string{}, pure: true},
	{path: "internal/splitmix", floor: 0, may: []string{}, pure: true},
	{path: "internal/textfile", floor: 0, may: []string{}, pure: true},
	{path: "internal/wake", floor: 0, may: []string{}},
	{path: "internal/golden", floor: 0, may: []string{}},
	{path: "internal/version", floor: 0, may: []string{}},
	{path: "internal/searched", floor: 0, may: []string{}, pure: true},
	{path: "internal/vfs", floor: 0, may: []string{}},
	{path: "internal/datafile", floor: 0, may: []string{"internal/vfs"}},
	{path: "internal/memnet", floor: 0, may: []string{}},
	{path: "internal/fastclock", floor: 0, may: []string{}},
	{path: "internal/clock", floor: 0},
	{path: "internal/identity", floor: 0, may: []string{}, pure: true},
	{path: "internal/names", floor: 1, may: []string{"internal/identity"}},
	{path: "internal/sockets", floor: 0, may: []string{}},
	{path: "frontend/resp", floor: 0, may: []string{}, pure: true},
	{path: "protocol/archival", floor: 0, may: []string{}, pure: true},
	{path: "protocol/mux", floor: 0, may: []string{}, pure: true},
	{path: "protocol/outlook", floor: 0, may: []string{}, pure: true},
	{path: "frontend/rejoin", floor: 0, may: []string{}, pure: true},
	{path: "frontend/absence", floor: 0, may: []string{}, pure: true},
	{path: "frontend/timers", floor: 0, may: []string{}, pure: true},
	{path: "protocol/shardlist", floor: 0, may: []string{}, pure: true},
	{path: "protocol/syncset", floor: 0, may: []string{}, pure: true},

	{path: "protocol/keep", floor: 1, may: []string{"frontend/resp"}, pure: true},
	{path: "frontend/netloop/flow", floor: 1, may: []string{}, pure: true},
	{path: "frontend/command", floor: 1, may: []string{"frontend/resp"}, pure: true},
	{path: "configs", floor: 1, may: []string{"frontend/resp", "internal/vfs"}},
	{path: "store/bits", floor: 0, may: []string{}, pure: true},
	{path: "store/packed", floor: 0, may: []string{}, pure: true},
	{path: "store/...", floor: 1, may: []string{"store/...", "store/bits", "store/packed"}, pure: true, same: true},

	{path: "configs/upgrade", floor: 2, may: []string{"configs", "frontend/resp"}, pure: true},
	{path: "frontend/acl", floor: 2, may: []string{"frontend/command", "frontend/resp"}, pure: true},
	{path: "frontend/netloop", floor: 2, may: []string{"frontend/resp", "internal/sockets"}},
	{path: "frontend/certs", floor: 2, may: []string{"internal/vfs"}},
	{path: "quorum/core/wire", floor: 0, may: []string{}, pure: true},
	{path: "quorum/core/roster", floor: 1, may: []string{"quorum/core/wire"}, pure: true},
	{path: "quorum/core/peers", floor: 2, may: []string{"quorum/core/roster", "quorum/core/wire"}, pure: true},
	{path: "quorum/core/lifecycle", floor: 3, may: quorumBase, pure: true},
	{path: "quorum/core/membership", floor: 3, may: quorumBase, pure: true},
	{path: "quorum/core", floor: 4, pure: true, may: slices.Concat(quorumBase, []string{
		"quorum/core/lifecycle", "quorum/core/membership",
	})},
	{path: "sentinel/ledger", floor: 1, may: []string{}, pure: true},
	{path: "sentinel/warning", floor: 0, may: []string{}, pure: true},
	layer(monitorStages, "sentinel/monitor/env", 2),
	layer(monitorStages, "sentinel/monitor/observe", 2),
	layer(monitorStages, "sentinel/monitor/classify", 2),
	layer(monitorStages, "sentinel/monitor/insync", 2),
	layer(monitorStages, "sentinel/monitor/rehearsal", 2),
	layer(monitorStages, "sentinel/monitor/candidate", 2),
	{path: "sentinel/monitor/outside", floor: 2, may: before(monitorStages, "sentinel/monitor/insync"), pure: true},
	layer(monitorStages, "sentinel/monitor/rollcall", 2),
	layer(monitorStages, "sentinel/monitor/verdict", 2),
	layer(monitorStages, "sentinel/monitor/members", 2),
	layer(monitorStages, "sentinel/monitor/failover", 2),
	{path: "sentinel/monitor", floor: 2, may: monitorStages, pure: true},
	{path: "sentinel/link", floor: 3, may: []string{"frontend/resp", "internal/names", "internal/sockets"}},
	{path: "frontport/core/adapter", floor: 2, may: []string{"frontend/resp"}, pure: true},
	{path: "frontport/core", floor: 2, may: []string{"frontend/resp", "frontport/core/adapter"}, pure: true},
	{path: "frontport/core/discovery", floor: 2, may: []string{"protocol/checkin"}, pure: true},
	{path: "frontport/core/paths", floor: 3, may: []string{"frontport/core", "protocol/checkin"}, pure: true},
	{path: "protocol/checkin", floor: 1, may: []string{}, pure: true},
	{path: "sentinel/frontports", floor: 2, may: []string{"protocol/checkin", "sentinel/warning"}, pure: true},
	{path: "frontport", floor: 6, may: []string{
		"protocol/checkin", "internal/vfs", "frontport/core/discovery", "frontport/core/paths", "frontend/certs",
		"frontport/core", "sentinel/link", "frontend/resp", "frontend/web", "internal/names", "internal/sockets",
		"frontport/core/adapter",
	}},
	{path: "frontport/reload", floor: 7, may: []string{"frontport"}},
	{path: "sentinel/admission", floor: 3, may: []string{"sentinel/monitor"}, pure: true},
	{path: "sentinel/scripts", floor: 3, may: []string{"sentinel/monitor"}, pure: true},

	{path: "frontend/session", floor: 3, may: []string{"frontend/acl", "frontend/command", "frontend/resp", "configs"}},
	{path: "frontend/session/report", floor: 3, may: []string{
		"frontend/session", "frontend/acl", "frontend/command", "frontend/resp", "configs",
	}},
	{path: "frontend/session/...", floor: 4, never: slices.Concat(controlPlane, dataPlane)},
	{path: "frontend/shell", floor: 4, never: slices.Concat(controlPlane, dataPlane)},
	{path: "frontend/web", floor: 5, may: []string{"configs", "frontend/session", "frontend/shell"}},
	{path: "sentinel/page", floor: 6, may: []string{
		"frontend/web", "sentinel/frontports", "sentinel/ledger", "sentinel/monitor", "sentinel/warning",
	}},
	{path: "quorum", floor: 5, may: []string{"quorum/core", "quorum/core/wire", "internal/vfs", "internal/memnet"}},
	{path: "server/aof", floor: 3, may: []string{
		"store/...", "frontend/resp", "protocol/syncset", "internal/vfs", "internal/datafile",
	}},
	{path: "server/lua", floor: 3, may: []string{}, pure: true},
	{path: "server/search/offheap", floor: 0, may: []string{}, pure: true},
	{path: "server/search/vector", floor: 1, may: []string{"server/search/offheap"}, pure: true},
	{path: "server/search/text", floor: 2, may: []string{"server/search/offheap", "store/..."}, pure: true},
	{path: "server/search/schema", floor: 2, may: []string{"server/search/text"}, pure: true},
	{path: "server/search/aggregate", floor: 3, pure: true, may: []string{
		"server/search/schema", "server/search/geo", "server/search/text",
	}},
	{path: "server/search/tag", floor: 2, may: []string{"store/...", "server/search/text"}, pure: true},
	{path: "server/search/numeric", floor: 2, may: []string{"store/..."}, pure: true},
	{path: "server/search/geo", floor: 2, pure: true, may: []string{
		"store/...", "server/search/offheap", "server/search/numeric",
	}},
	layer(searchParts, "server/search/query", 3),
	{path: "server/search/plan", floor: 3, pure: true, may: slices.Concat(
		before(searchParts, "server/search/plan"), []string{"server/search/offheap"},
	)},
	{path: "server/search", floor: 4, may: slices.Concat(searchParts, engineFeature, []string{
		"server/cluster/topology", "server/cluster/routing",
	})},
	{path: "server/sessions/receipts", floor: 2, may: []string{"frontend/resp"}, pure: true},
	{path: "server/peer", floor: 4, may: []string{
		"frontend/resp", "frontend/shell", "internal/names", "internal/sockets",
	}},
	{path: "server/metrics", floor: 3, may: []string{}, pure: true},
	{path: "server/repl/link", floor: 3, may: []string{"frontend/resp", "internal/sockets", "store/..."}},
	{path: "server/repl", floor: 3, may: []string{"store/...", "frontend/resp", "internal/vfs"}},

	{path: "server/snapshot", floor: 3, may: []string{"store/...", "frontend/resp", "internal/vfs", "internal/datafile"}},

	enginePart("server/engine/state"),
	enginePart("server/engine/audit"),
	enginePart("server/engine/observe"),
	enginePart("server/engine/cmdstats"),
	enginePart("server/engine/replicating"),
	enginePart("server/engine/effects"),
	enginePart("server/engine/waiting"),
	enginePart("server/engine/change"),
	enginePart("server/engine/watching"),
	enginePart("server/engine/hotkeys"),
	enginePart("server/engine/keyspace"),
	enginePart("server/engine/reclaim"),
	{path: "server/engine", floor: 4, never: controlPlane},
	{path: "server/commands/args", floor: 4, may: []string{
		"frontend/session", "frontend/resp", "internal/glob", "store/...",
	}},
	{path: "server/commands/...", floor: 5, never: controlPlane},
	pureFamily("bitmaps"),
	pureFamily("bloom"),
	pureFamily("hashes"),
	pureFamily("hyperloglog"),
	pureFamily("keys"),
	pureFamily("lists"),
	pureFamily("sets"),
	pureFamily("streams"),
	pureFamily("strings"),
	pureFamily("zsets"),
	{path: "server/commands/families", floor: 6, never: controlPlane},
	{path: "server/keytransfer", floor: 6, never: controlPlane},
	{path: "server/sessions", floor: 6, never: controlPlane},
	{path: "server/aclsync", floor: 6, never: controlPlane},
	{path: "server/modhost", floor: 7, never: controlPlane},
	{path: "server/setaside/core", floor: 3, may: []string{}, pure: true},
	{path: "server/setaside", floor: 4, may: []string{
		"server/setaside/core", "server/aof", "internal/vfs", "internal/datafile",
	}},
	{path: "server/persist/core", floor: 3, may: []string{"configs"}, pure: true},
	{path: "server/persist", floor: 6, never: controlPlane},
	{path: "server/primary/core", floor: 4, may: []string{"frontend/session", "store/..."}, pure: true},
	{path: "server/primary", floor: 7, never: controlPlane},
	{path: "server/replica/core", floor: 3, may: []string{}, pure: true},
	{path: "server/replica", floor: 7, never: controlPlane},
	{path: "server/cluster/topology", floor: 0, may: []string{}, pure: true},
	layer(clusterParts, "server/cluster/wire", 1),
	layer(clusterParts, "server/cluster/nodesfile", 2),
	{path: "server/cluster/slotmap", floor: 1, may: []string{"frontend/resp"}, pure: true},
	{path: "server/cluster/core", floor: 3, pure: true, may: slices.Concat(clusterParts, []string{
		"frontend/resp", "server/cluster/slotmap",
	})},
	{path: "server/cluster/slotjob", floor: 2, pure: true, may: []string{
		"frontend/resp", "server/cluster/topology", "server/cluster/slotmap",
	}},
	{path: "server/cluster/routing", floor: 4, pure: true, may: slices.Concat(engineFeature, []string{
		"server/cluster/topology", "server/cluster/slotjob", "server/cluster/slotmap",
	})},
	{path: "server/cluster/shard", floor: 7, never: controlPlane},
	{path: "server/cluster/slotmove", floor: 7, never: controlPlane},
	{path: "server/cluster", floor: 7, never: controlPlane},
	{path: "server/strict/core", floor: 3, may: []string{}, pure: true},
	{path: "server/strict/barrier", floor: 4, may: engineFeature, pure: true},
	{path: "server/strict", floor: 7, never: controlPlane},
	{path: "server", floor: 8, never: controlPlane},
	{path: "sentinel", floor: 8, never: dataPlane},
	{path: "cli/manual", floor: 0, may: []string{}, pure: true},
	{path: "cli/lineedit", floor: 0, may: []string{}},
	{path: "cli/options", floor: 1, may: []string{"cli/manual"}, pure: true},
	{path: "cli/subcommands", floor: 2, may: []string{"cli/manual", "cli/options"}},
	{path: "cli/reply", floor: 1, may: []string{"frontend/resp"}, pure: true},
	{path: "cli/syntax", floor: 1, may: []string{"frontend/resp"}, pure: true},
	{path: "cli/client", floor: 3, may: []string{
		"cli/options", "frontend/certs", "frontend/resp", "internal/sockets", "internal/vfs",
	}},
	{path: "cli/sentinels", floor: 4, may: []string{
		"cli/client", "cli/options", "cli/reply", "frontend/resp", "protocol/outlook",
	}},
	{path: "cli/clusternodes", floor: 1, may: []string{"internal/slot"}, pure: true},
	{path: "cli/retry", floor: 0, may: []string{}, pure: true},
	{path: "cli/report", floor: 0, may: []string{}},
	{path: "cli/remote", floor: 4, may: []string{"cli/client", "cli/retry", "cli/sentinels", "frontend/resp"}},
	{path: "cli/keycompare", floor: 4, may: []string{"cli/client", "cli/remote", "cli/sentinels", "frontend/resp"}},
	{path: "cli/preflight", floor: 4, may: []string{
		"cli/client", "cli/remote", "cli/report", "cli/sentinels", "configs", "protocol/outlook", "frontend/resp",
	}},
	{path: "cli/upgradecheck", floor: 4, may: []string{
		"cli/options", "cli/remote", "cli/sentinels", "configs", "frontend/resp", "configs/upgrade", "internal/vfs",
	}},
	{path: "cli/dumps", floor: 4, may: []string{
		"cli/client", "cli/manual", "cli/remote", "cli/report", "cli/sentinels", "store/...", "internal/vfs",
		"internal/datafile", "protocol/syncset",
	}},
	{path: "cli/scandump", floor: 4, may: []string{
		"cli/client", "cli/dumps", "cli/report", "cli/sentinels", "frontend/resp", "store/...",
	}},
	{path: "cli/keyrestore", floor: 4, may: []string{
		"cli/client", "cli/dumps", "cli/remote", "cli/report", "cli/sentinels", "frontend/resp", "store/...",
	}},
	{path: "cli/clusters", floor: 4, may: []string{
		"cli/client", "cli/options", "cli/reply", "cli/clusternodes", "frontend/resp", "internal/vfs", "internal/datafile",
		"cli/dumps",
	}},
	{path: "cli/tasks", floor: 4, may: []string{
		"cli/preflight", "cli/subcommands", "cli/keycompare",
		"cli/sentinels", "cli/client", "cli/options", "cli/manual", "cli/reply", "frontend/resp", "internal/vfs",
		"store/...", "internal/datafile", "cli/upgradecheck", "cli/dumps", "cli/keyrestore",
		"cli/clusternodes", "cli/remote", "cli/report", "cli/retry", "configs", "protocol/outlook",
	}},
	{path: "cli/...", floor: 5, never: slices.Concat(controlPlane, dataPlane)},
	{path: "archive/place", floor: 1, may: []string{"internal/vfs"}},
	{path: "archive/object", floor: 1, may: []string{}},
	{path: "archive/catalog", floor: 4, may: []string{"archive/object", "archive/place", "server/aof"}},
	{path: "archive/replay", floor: 9, never: controlPlane},
	{path: "archive/follow", floor: 10, never: controlPlane}, // Its tests restore what it has stored.
	{path: "cmd/...", floor: floorMain, same: true},

	{path: "frontend/command/commandtest", floor: floorT},
	{path: "internal/vfs/vfstest", floor: floorT},
	{path: "server/engine/enginetest", floor: floorT},
	{path: "server/modhost/gen", floor: floorT},
	{path: "store/kindtest", floor: floorT},
	{path: "tools/...", floor: floorT},
	{path: "testenv/...", floor: floorT},
}

// roomOf finds the import rules for a folder: an exact path first, then the longest "/..." above it.
func roomOf(rooms []room, dir string) *room {
	var best *room
	for i := range rooms {
		r := &rooms[i]
		base, tree := strings.CutSuffix(r.path, "/...")
		switch {
		case !tree && base == dir:
			return r
		case tree && under(dir, base) && (best == nil || len(r.path) > len(best.path)):
			best = r
		}
	}
	return best
}

// checkFloors checks that every import of one of our own packages obeys the layering rules in rooms.
func checkFloors(rooms []room) func(*tree) []finding {
	return func(t *tree) (out []finding) {
		for _, f := range t.files {
			from := roomOf(rooms, f.dir)
			if from == nil {
				out = append(out, finding{path: f.path, text: "the folder is in no room: add it to the table in floors.go"})
				continue
			}
			for _, s := range f.ast.Imports {
				dir, ours := strings.CutPrefix(importPath(s), module+"/")
				if !ours {
					continue
				}
				if why := refuse(rooms, f, from, dir); why != "" {
					out = append(out, t.at(f, s.Pos(), "%s must not import %s: %s", f.dir, dir, why))
				}
			}
		}
		return out
	}
}

// refuse returns why the file f, whose package has the import rules in from, must not import the folder dir, or "" if
// it may.
func refuse(rooms []room, f *file, from *room, dir string) string {
	to := roomOf(rooms, dir)
	if to == nil {
		return "it is in no room of floors.go"
	}
	if i := slices.IndexFunc(from.never, func(d string) bool { return under(dir, d) }); i >= 0 {
		return "the data plane and the control plane do not know each other"
	}
	external := f.test && strings.HasSuffix(f.ast.Name.Name, "_test")
	switch {
	case external, from.floor == floorT, dir == f.dir, f.test && slices.Contains(forAllTests, dir):
		return ""
	case to.floor == floorT:
		return "test support is for external _test packages"
	case to == from && from.same, to.floor == from.floor && slices.Contains(from.may, to.path):
		return ""
	case slices.Contains(anyRoom, to.path):
		return ""
	case to.floor >= from.floor:
		return fmt.Sprintf("floor %d is not below floor %d", to.floor, from.floor)
	case from.may != nil && !slices.Contains(from.may, to.path):
		return fmt.Sprintf("this room may import %s", orNothing(from.may))
	}
	return ""
}

func orNothing(s []string) string {
	if len(s) == 0 {
		return "nothing of ours"
	}
	return strings.Join(s, ", ")
}

// inspect walks the syntax of a file.
func (f *file) inspect(visit func(ast.Node)) {
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if n != nil {
			visit(n)
		}
		return true
	})
}
