package tidy

import "strings"

// checkFigures wants every table row of the README's section on speed to stand in docs/bench.md too, so that the two
// cannot disagree.
func checkFigures(t *tree) (out []finding) {
	const readme, bench, heading = "README.md", "docs/bench.md", "## Speed"
	unpadded := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	measured := map[string]bool{}
	for line := range strings.Lines(t.texts[bench]) {
		measured[unpadded(line)] = true
	}
	inSection, rows := false, 0
	for i, line := range strings.Split(t.texts[readme], "\n") {
		if strings.HasPrefix(line, "## ") {
			inSection = line == heading
		}
		if !inSection || !strings.HasPrefix(line, "|") {
			continue
		}
		rows++
		if !measured[unpadded(line)] {
			out = append(out, finding{readme, i + 1, "this row is not in " + bench})
		}
	}
	if rows == 0 {
		out = append(out, finding{path: readme, text: "has no table under " + heading})
	}
	return out
}
