package tidy

import "testing"

func TestFolded(t *testing.T) {
	const head = "-- a/a.go --\npackage a\nfunc f() {\n"
	refused := []string{"a/a.go:3: a statement is folded into a condition: give it a separate line"}
	run(t, []breach{
		{"a result that is tested", checkFolded, head + "if v, ok := g(); ok { h(v) }\n}", nil},
		{"a field that is tested", checkFolded, head + "if s.err = g(); s.err != nil {}\n}", nil},
		{"a switch over a result", checkFolded, head + "switch n := g(); { case n > 0: }\n}", nil},
		{"a call", checkFolded, head + "if g(); done {}\n}", refused},
		{"a field that is not tested", checkFolded, head + "if s.loaded = true; s.ready {}\n}", refused},
		{"a count", checkFolded, head + "if n++; n > 3 {}\n}", refused},
		{"a sum", checkFolded, head + "if n += 2; n > 3 {}\n}", refused},
		{"after else", checkFolded, head + "if a {} else if g(); b {}\n}", refused},
		{"a call before a switch", checkFolded, head + "switch g(); state {}\n}", refused},
	})
}
