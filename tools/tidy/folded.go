package tidy

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// checkFolded rejects an if whose init statement is anything but an assignment that the condition reads, and a switch
// whose init statement is not an assignment. A side effect there is easily misread as a part of the condition.
func checkFolded(t *tree) (out []finding) {
	for _, f := range t.files {
		f.inspect(func(n ast.Node) {
			if foldsStatement(n) {
				out = append(out, t.at(f, n.Pos(), "a statement is folded into a condition: give it a separate line"))
			}
		})
	}
	return out
}

func foldsStatement(n ast.Node) bool {
	switch s := n.(type) {
	case *ast.IfStmt:
		return s.Init != nil && !readsAny(s.Cond, assigned(s.Init))
	case *ast.SwitchStmt:
		return s.Init != nil && assigned(s.Init) == nil
	}
	return false
}

// assigned returns the source text of each target of a plain assignment, and nil for any other statement.
func assigned(s ast.Stmt) (targets []string) {
	a, ok := s.(*ast.AssignStmt)
	if !ok || a.Tok != token.DEFINE && a.Tok != token.ASSIGN {
		return nil
	}
	for _, target := range a.Lhs {
		targets = append(targets, types.ExprString(target))
	}
	return targets
}

func readsAny(condition ast.Expr, targets []string) bool {
	for n := range ast.Preorder(condition) {
		if e, ok := n.(ast.Expr); ok && slices.Contains(targets, types.ExprString(e)) {
			return true
		}
	}
	return false
}
