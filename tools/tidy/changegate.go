package tidy

import (
	"go/ast"
	"slices"
)

// closingStates are the states that forbid changes, each with the packages that may name it beside the change gate: the
// one that sets it, and for StreamBlocked the one that drops messages meanwhile.
var closingStates = map[string][]string{
	"StreamBlocked": {"server/strict/barrier", "server/engine/effects"},
	"Congested":     {"server/strict/barrier"},
	"Restoring":     {"server/persist"},
}

// checkChangeGate keeps code from deciding by itself whether the data may change, which would miss the next such state.
func checkChangeGate(t *tree) (out []finding) {
	for _, f := range t.files {
		if f.test || f.dir == "server/engine/change" {
			continue
		}
		f.uses(module+"/server/engine/state", func(sel *ast.SelectorExpr) {
			if owners, closes := closingStates[sel.Sel.Name]; closes && !slices.Contains(owners, f.dir) {
				out = append(out, t.at(f, sel.Pos(), "state.%s is read past the change gate", sel.Sel.Name))
			}
		})
	}
	return out
}
