package tidy

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
)

// wireErrors is the file in which a package must declare the errors that it sends to clients.
const wireErrors = "errors.go"

// answering lists the folders whose packages send replies to clients.
var answering = []string{"frontend/session", "frontport", "sentinel", "server"}

// checkWireErrors keeps the texts of error replies in one file per package. Clients match on these texts, and listing
// them together exposes a second text for the same fault.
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

// codedText matches a string literal with an error code and a message, or with a whole RESP error line. A bare code
// does not match, since it is only added to or cut from a text that is defined elsewhere.
var codedText = regexp.MustCompile(`^"(` + errorCodes + ` .+|-` + errorCodes + ` .+\\r\\n)"$`)

// hasErrorCode reports whether n is a string literal that looks like an error reply, however it is used.
func hasErrorCode(n ast.Node) bool {
	lit, ok := n.(*ast.BasicLit)
	return ok && lit.Kind == token.STRING && codedText.MatchString(lit.Value)
}

// makesWireError reports whether call is resp.Error("...") or Errorf("...") with a literal text. A bare "%s" or "%v"
// does not count, since it only passes another text on.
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
