package tidy

import (
	"fmt"
	"go/ast"
	"strings"
	"unicode/utf8"
)

// lineColumnsMax is where lines wrap. A tab counts as one character.
const lineColumnsMax = 120

// checkLines finds the lines that should be wrapped, which gofmt leaves alone.
func checkLines(t *tree) (out []finding) {
	for _, f := range t.files {
		if ast.IsGenerated(f.ast) {
			continue
		}
		for i, line := range strings.Split(f.src, "\n") {
			if n := utf8.RuneCountInString(line); n > lineColumnsMax {
				out = append(out, finding{f.path, i + 1, fmt.Sprintf("%d characters: wrap the line at %d", n, lineColumnsMax)})
			}
		}
	}
	return out
}
