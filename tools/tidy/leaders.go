package tidy

import (
	"go/ast"
	"go/types"
	"strings"
)

// leaderMakers lists the types whose values make a server the primary, each with the only file of the monitor that may
// build one. Those files get their choice of server from the gate "May this server lead?" of ARCHITECTURE.md.
var leaderMakers = []struct{ pkg, name, file string }{
	{"protocol/syncset", "Set", "sentinel/monitor/insync/gate.go"},
	{"sentinel/ledger", "Issue", "sentinel/monitor/insync/owner.go"},
	{"sentinel/ledger", "Candidate", "sentinel/monitor/failover/promotion.go"},
}

// checkLeaders reports literals of leaderMakers in any other file of the sentinel. The ledger is exempt, since it only
// stores and reads such values.
func checkLeaders(t *tree) (out []finding) {
	for _, f := range t.files {
		if f.test || !strings.HasPrefix(f.dir, "sentinel") || f.dir == "sentinel/ledger" {
			continue
		}
		for _, maker := range leaderMakers {
			pkg := f.importName(module + "/" + maker.pkg)
			if pkg == "" || f.path == maker.file {
				continue
			}
			ast.Inspect(f.ast, func(n ast.Node) bool {
				if lit, ok := n.(*ast.CompositeLit); ok && types.ExprString(lit.Type) == pkg+"."+maker.name {
					out = append(out, t.at(f, n.Pos(), "a %s chooses a primary, which is left to %s", maker.name, maker.file))
				}
				return true
			})
		}
	}
	return out
}
