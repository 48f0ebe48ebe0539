package tidy

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// sharedWords are the words of arguments that commands of several families share. Package args reads them, so that they
// are read once, and alike. GT and LT are not among them: those of ZADD compare scores, not deadlines.
var sharedWords = []string{"ex", "exat", "keepttl", "match", "noscores", "novalues", "px", "pxat"}

const sharedParsers = familiesFolder + "args"

// checkSharedWords keeps families from reading shared words themselves.
func checkSharedWords(t *tree) (out []finding) {
	for _, f := range t.files {
		if f.test || !strings.HasPrefix(f.dir, familiesFolder) || f.dir == sharedParsers {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) != 2 {
				return true
			}
			sel, isMethod := call.Fun.(*ast.SelectorExpr)
			lit, isWord := call.Args[1].(*ast.BasicLit)
			if !isMethod || !isWord || sel.Sel.Name != "Is" {
				return true
			}
			if word, err := strconv.Unquote(lit.Value); err == nil && slices.Contains(sharedWords, word) {
				out = append(out, t.at(f, n.Pos(), "%q is read by %s, for all families", word, sharedParsers))
			}
			return true
		})
	}
	return out
}
