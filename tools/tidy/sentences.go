package tidy

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// twoWords matches a string literal that contains at least two words.
var twoWords = regexp.MustCompile(`[A-Za-z] [A-Za-z]`)

// checkSentences keeps the command-line tools from branching on the wording of a reply, which may change.
func checkSentences(t *tree) (out []finding) {
	tests := []string{"strings.Contains", "strings.HasPrefix", "strings.HasSuffix"}
	for _, f := range t.files {
		if f.test || !strings.HasPrefix(f.dir, "cli/") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) != 2 || !slices.Contains(tests, types.ExprString(call.Fun)) {
				return true
			}
			if lit, ok := call.Args[1].(*ast.BasicLit); ok && twoWords.MatchString(lit.Value) {
				out = append(out, t.at(f, n.Pos(), "%s is wording: test for a field or a client.Code", lit.Value))
			}
			return true
		})
	}
	return out
}
