package tidy

import (
	"go/ast"
	"regexp"
	"strings"
)

var (
	oldWords    = regexp.MustCompile(`(?i)master|slave`)
	quotedParts = regexp.MustCompile("`[^`]*`|\"[^\"]*\"|'[^']*'")
)

// checkWords bans "master" and "slave" from identifiers and comments, in favour of primary and replica. The protocol's
// words may appear in strings, and in a comment only between quotes.
func checkWords(t *tree) (out []finding) {
	for _, f := range t.files {
		if under(f.dir, "tools/tidy") { // This package has to name what it bans.
			continue
		}
		seen := map[string]bool{}
		f.inspect(func(n ast.Node) {
			id, ok := n.(*ast.Ident)
			if ok && oldWords.MatchString(id.Name) && !seen[id.Name] {
				seen[id.Name] = true
				out = append(out, t.at(f, id.Pos(), "%s: say primary or replica", id.Name))
			}
		})
		for _, g := range f.ast.Comments {
			for _, c := range g.List {
				if w := oldWords.FindString(quotedParts.ReplaceAllString(c.Text, "")); w != "" {
					out = append(out, t.at(f, c.Pos(), "comment says %s outside quotes: say primary or replica", w))
				}
			}
		}
	}
	return out
}

// personalPaths matches paths in a user's home directory.
var personalPaths = regexp.MustCompile(`(^|[\s"'` + "`" + `=(])(/home/|/root/|/Users/|[A-Z]:\\Users)`)

// checkMachinePaths reports paths that are specific to a developer's machine, in any text file.
func checkMachinePaths(t *tree) (out []finding) {
	for p, s := range t.texts {
		if under(p, "tools/tidy") {
			continue
		}
		for i, l := range strings.Split(s, "\n") {
			if personalPaths.MatchString(l) {
				out = append(out, finding{p, i + 1, "names a folder of one machine"})
			}
		}
	}
	return out
}
