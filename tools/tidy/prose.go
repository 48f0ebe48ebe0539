package tidy

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// stilted are turns of phrase with a plainer word. A sentence names its subject and uses the field's verb: "evicts
// keys", not "has those go that nobody asks for".
var stilted = regexp.MustCompile(`(?i)\b(` + strings.Join([]string{
	`(tells?|told|hears?|heard) of`, // reports, learns
	`(go|goes|went|gone) on`,        // continues
	`let go of`,                     // releases
	`(is|are) none`,                 // has no
	`whoever|(no|some)body`,         // any client, no client
	`anew|likewise|lest|as ever|once a while`,
	`of (its|their|our|your) own`,
}, "|") + `)\b`)

// stiltedCommentsMax is how many comments still have such phrases. Lower it with every pass over them.
const stiltedCommentsMax = 638

// checkProse keeps stilted phrases out of documents and out of texts that the programs print, and has them
// die out in comments.
func checkProse(t *tree) (out []finding) {
	for p, text := range t.texts {
		if path.Ext(p) != ".md" {
			continue
		}
		for i, line := range strings.Split(text, "\n") {
			if phrase := stilted.FindString(line); phrase != "" {
				out = append(out, finding{p, i + 1, fmt.Sprintf("%q: say it plainly", phrase)})
			}
		}
	}
	comments := 0
	for _, f := range t.files {
		if f.test || under(f.dir, "tools") || under(f.dir, "testenv") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			lit, ok := n.(*ast.BasicLit)
			if !ok || lit.Kind != token.STRING {
				return true
			}
			text, err := strconv.Unquote(lit.Value)
			if phrase := stilted.FindString(text); err == nil && phrase != "" {
				out = append(out, t.at(f, lit.Pos(), "%q: say it plainly", phrase))
			}
			return true
		})
		for _, g := range f.ast.Comments {
			comments += len(stilted.FindAllString(g.Text(), -1))
		}
	}
	if comments > stiltedCommentsMax {
		out = append(out, finding{"tools/tidy/prose.go", 0, fmt.Sprintf(
			"comments have %d stilted phrases, %d at most: say it plainly", comments, stiltedCommentsMax)})
	}
	return out
}
