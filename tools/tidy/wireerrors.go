package tidy

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
)

// wireErrors is the file that a package has its wire errors in.
const wireErrors = "errors.go"

// answering are the rooms that answer clients.
var answering = []string{"frontend/session", "sentinel", "server"}

// checkWireErrors keeps the texts of wire errors in one file a package: clients compare them, and beside each other a
// second one for the same fault is seen.
func checkWireErrors(t *tree) (out []finding) {
	for _, f := range t.files {
		answers := slices.ContainsFunc(answering, func(room string) bool { return under(f.dir, room) })
		if f.test || !answers || f.dir == "server/engine/enginetest" || path.Base(f.path) == wireErrors {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && makesWireError(f, call) || hasErrorCode(n) {
				out = append(out, t.at(f, n.Pos(), "the text of a wire error belongs in the package's %s", wireErrors))
				return false
			}
			return true
		})
	}
	return out
}

const errorCodes = `(ERR|WRONGTYPE|EXECABORT|BUSY|OOM|READONLY|MISCONF|LOADING|MASTERDOWN|UNBLOCKED|NOAUTH|NOPERM|` +
	`NOSCRIPT|NOGROUP)`

// codedText matches the source of a string that has an error code and more, or is a whole line of the protocol. A code
// alone is put before another's text, or cut from it.
var codedText = regexp.MustCompile(`^"(` + errorCodes + ` .+|-` + errorCodes + ` .+\\r\\n)"$`)

// hasErrorCode tells a string that begins as a wire error does, whatever becomes of it.
func hasErrorCode(n ast.Node) bool {
	lit, ok := n.(*ast.BasicLit)
	return ok && lit.Kind == token.STRING && codedText.MatchString(lit.Value)
}

// makesWireError tells resp.Error("...") and Errorf("...") with a text of their own: "%s" passes on another's.
func makesWireError(f *file, call *ast.CallExpr) bool {
	switch fun := call.Fun.(type) {
	case *ast.Ident:
		if fun.Name != "Errorf" {
			return false
		}
	case *ast.SelectorExpr:
		pkg, ok := fun.X.(*ast.Ident)
		if !ok {
			return false
		}
		name := pkg.Name + "." + fun.Sel.Name
		if !slices.Contains([]string{
			f.importName(module+"/frontend/resp") + ".Error",
			f.importName(module+"/frontend/session") + ".Errorf",
			f.importName(module+"/server/engine") + ".Errorf",
		}, name) {
			return false
		}
	default:
		return false
	}
	if len(call.Args) == 0 {
		return false
	}
	text := call.Args[0]
	for sum, ok := text.(*ast.BinaryExpr); ok; sum, ok = text.(*ast.BinaryExpr) {
		text = sum.X
	}
	lit, ok := text.(*ast.BasicLit)
	return ok && lit.Kind == token.STRING && lit.Value != `"%s"` && lit.Value != `"%v"`
}
