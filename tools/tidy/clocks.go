package tidy

import (
	"go/ast"
	"slices"
	"strings"
)

// wallUsers lists the files and folders that may use the wall clock. None uses it for an interval or a deadline.
var wallUsers = []string{
	// These provide the wall clock.
	"internal/clock/", "frontend/session/clock.go", "server/engine/call.go", "server/engine/parts.go",
	"server/engine/enginetest/", "server/modhost/process.go", "store/aging.go",
	// Expiry times of keys and fields.
	"server/commands/args/expiry.go", "server/commands/hashes/", "server/commands/keys/", "server/commands/sorting/",
	"server/cluster/routing/route.go", "server/engine/migrate.go", "server/engine/moduleaccess.go",
	"server/engine/read.go", "server/engine/reclaim/expire.go", "server/engine/reclaim/replicaexpiry.go",
	"server/engine/waiting/keys.go", "server/engine/watching/watches.go", "server/modhost/hashkeys.go",
	"server/modhost/keys.go", "server/persist/recovering.go", "server/search/fetch.go", "server/search/follow.go",
	"server/search/listing.go", "server/search/turn.go", "cmd/internal/checkrdb/", "server/persist/ambiguity.go",
	"cli/scandump/copier.go",
	// Stream ids and delivery times.
	"server/commands/streams/", "server/modhost/streamkeys.go",
	// These read the wall clock to refuse a timeout that would overflow the Unix time, as Valkey does.
	"frontend/session/clients/clientpause.go", "server/commands/args/timeout.go", "server/commands/replication/wait.go",
	// Timestamps in replies, pages and logs.
	"frontend/acl/log.go", "frontend/session/report/server.go", "frontend/shell/logwriter.go",
	"frontend/web/events.go", "server/commands/admin/", "server/commands/debug/", "server/engine/cmdstats/",
	"server/engine/suspend.go",
	"server/engine/watching/monitors.go", "server/cluster/core/report.go", "server/cluster/slotmove/mover.go",
	"server/persist/core/saves.go", "server/search/aggregate/functions.go", "sentinel/lookup.go", "sentinel/page/",
	// Timestamps in files and messages.
	"server/aof/archive.go", "server/aof/log.go", "server/aof/time.go", "server/persist/loading.go",
	"server/persist/options.go", "server/persist/rewriting.go", "server/replica/stream.go", "cmd/internal/checkaof/",
	"server/cluster/core/bus.go", "server/cluster/core/membership.go", "server/cluster/core/persist.go",
	"server/commands/search/change.go", "server/commands/search/merge.go", "quorum/core/consensus.go",
	"server/cluster/nodesfile/", "sentinel/ledger/", "cli/dumps/dump.go", "server/aof/reach.go",
	"server/persist/replaced.go", "server/persist/storage.go", "cli/tasks/keyrestore.go",
	"server/strict/presence.go", "server/primary/archivers.go", "server/primary/archives.go",
	"archive/replay/choice.go",
	"cmd/internal/archiving/settings.go", "server/commands/persistence/forecast.go",
	// Certificates.
	"frontend/certs/", "server/certificates.go", "server/commands/info/tls.go",
	// A random seed.
	"cli/benchmark/settings.go",
}

// wallNames are the functions and methods that return a wall time as a number, or convert one to an instant.
var wallNames = []string{
	"InstantOf", "Unix", "UnixMicro", "UnixMilli", "UnixNano", "Wall", "WallNow", "WallOf", "WallUs",
}

// checkClocks reports uses of the wall clock in product code outside wallUsers. A time.Time from time.Now needs no
// rule, since its differences and comparisons are monotonic.
func checkClocks(t *tree) (out []finding) {
	for _, f := range t.files {
		within := func(prefix string) bool { return strings.HasPrefix(f.path, prefix) }
		if f.test || within("testenv/") || within("tools/") || slices.ContainsFunc(wallUsers, within) {
			continue
		}
		f.inspect(func(n ast.Node) {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return
			}
			sel, ok := call.Fun.(*ast.SelectorExpr)
			// time.Unix converts a number to a date, and reads no clock.
			if ok && slices.Contains(wallNames, sel.Sel.Name) && lastName(sel.X) != "time" {
				out = append(out, t.at(f, call.Pos(), "%s is by the wall clock, which may step: use a clock.Instant, "+
					"or add the file to wallUsers", sel.Sel.Name))
			}
		})
	}
	return out
}

// lastName returns c for the expressions c and a.b.c.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
