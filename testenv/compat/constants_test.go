package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// reportSources are the folders that declare the fields of INFO and MEMORY STATS.
var reportSources = []string{
	"frontend/session/report", "server/commands/info", "server/commands/admin", "server/commands/search",
}

// constantTable returns the table for the docs that lists the statistics which the server reports as a constant 0 or
// does not measure.
func constantTable(t *testing.T) string {
	t.Helper()
	var g grouping
	for _, dir := range reportSources {
		files, err := filepath.Glob("../../" + dir + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		found := false
		for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for node := range ast.Preorder(file) {
				meaning, fields := constantFields(node)
				for _, field := range fields {
					g.add(meaning, field)
					found = true
				}
			}
		}
		if !found {
			t.Errorf("%s declares no constant in a form that this test knows", dir)
		}
	}
	return g.table("fields", "value")
}

// constantFields recognizes {"name", constant(0)}, w.int("name", 0) and the search module's absent(0, "names").
func constantFields(node ast.Node) (meaning string, fields []string) {
	switch n := node.(type) {
	case *ast.CompositeLit:
		if len(n.Elts) == 2 && isConstantZero(types.ExprString(n.Elts[1])) {
			return "0 in INFO", words(n.Elts[0], "")
		}
	case *ast.CallExpr:
		if len(n.Args) != 2 {
			break
		}
		switch call, first := types.ExprString(n.Fun), types.ExprString(n.Args[0]); {
		case call == "w.int" && types.ExprString(n.Args[1]) == "0":
			return "0 in MEMORY STATS", words(n.Args[0], "")
		case call == "absent" && first == "0":
			return "0 in INFO search", words(n.Args[1], "search_")
		case call == "absent" && first == "unmeasured":
			return "-1 in INFO search", words(n.Args[1], "search_")
		}
	}
	return "", nil
}

func isConstantZero(expression string) bool {
	return strings.HasPrefix(strings.ToLower(expression), "constant") && strings.Contains(expression, "(0)")
}

// words splits a string literal into words, and puts prefix before each.
func words(literal ast.Expr, prefix string) (all []string) {
	for word := range strings.FieldsSeq(strings.Trim(types.ExprString(literal), "\"`")) {
		all = append(all, prefix+word)
	}
	return all
}
