package tidy

import (
	"go/ast"
	"slices"
	"strings"
)

// discardGate is the file that decides whether a data set may be given up for another.
const discardGate = "server/persist/discard.go"

// orderedDiscards are the functions outside the gate that drop whole databases or slots. None does it for a copy.
var orderedDiscards = []string{
	// A client or a module has asked for it.
	"server/commands/keys.flushAll", "server/commands/keys.flushDB", "server/engine.FlushSlot",
	"server/modhost.apiResetDataset",
	// Modules are shown a restore, which has its permit by then, as a flush.
	"server/modhost.announced",
	// A load drops what it has loaded itself.
	"server/persist.runEmbedded", "server/persist.dropTail",
	// An operator has reset the node, or another node owns the slots.
	"server/cluster.enact", "server/cluster/routing.DropSlots",
}

// checkDiscards finds code that gives data up without a permit of the gate, or makes its own permit.
func checkDiscards(t *tree) (out []finding) {
	for _, f := range t.files {
		if f.test || !strings.HasPrefix(f.path, "server/") || f.path == discardGate {
			continue
		}
		for _, decl := range f.ast.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && slices.Contains(orderedDiscards, f.dir+"."+fn.Name.Name) {
				continue
			}
			ast.Inspect(decl, func(n ast.Node) bool {
				if what := discarding(n, f.dir == "server/persist"); what != "" {
					out = append(out, t.at(f, n.Pos(), "%s gives data up past %s", what, discardGate))
				}
				return true
			})
		}
	}
	return out
}

// discarding names what a node does that is reserved for the gate, or is empty.
func discarding(n ast.Node, inPersist bool) string {
	switch n := n.(type) {
	case *ast.CompositeLit:
		if inPersist && lastName(n.Type) == "permit" {
			return "a permit"
		}
	case *ast.SelectorExpr:
		method, receiver := n.Sel.Name, strings.ToLower(lastName(n.X))
		drops := slices.Contains([]string{"FlushAll", "Flush", "FlushSlot", "DropSlots", "Exchange"}, method)
		if drops && receiver == "keyspace" || inPersist && (method == "install" || method == "Swap" && receiver == "aside") {
			return method
		}
	}
	return ""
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
