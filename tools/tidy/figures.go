package tidy

import (
	"regexp"
	"slices"
	"strings"
)

// figure matches a cell that states a measurement: it has a digit, and no link.
var figure = regexp.MustCompile(`^[^\[]*\d[^\[]*$`)

// tableRow is a row of a Markdown table, with the headings of all its columns except the first.
type tableRow struct {
	columns, cells string
}

// checkFigures requires every table row of the README that has a figure to appear in docs/bench.md too, under the same
// columns, so that the two cannot disagree.
func checkFigures(t *tree) (out []finding) {
	const readme, bench = "README.md", "docs/bench.md"
	measured := map[tableRow]bool{}
	for _, row := range figureRows(t.texts[bench]) {
		measured[row] = true
	}
	claimed := figureRows(t.texts[readme])
	for line, row := range claimed {
		if !measured[row] {
			out = append(out, finding{readme, line, "this row is not in " + bench + " under the same columns"})
		}
	}
	if len(claimed) == 0 {
		out = append(out, finding{path: readme, text: "has no table of figures"})
	}
	return out
}

// figureRows returns the table rows of a document that have a figure after their first cell, by line number.
func figureRows(document string) map[int]tableRow {
	rows := map[int]tableRow{}
	var headings []string // nil outside a table
	for i, line := range strings.Split(document, "\n") {
		if !strings.HasPrefix(line, "|") {
			headings = nil
			continue
		}
		cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), "|")
		for j, cell := range cells {
			cells[j] = strings.TrimSpace(cell)
		}
		switch {
		case headings == nil:
			headings = cells
		case slices.ContainsFunc(cells[1:], figure.MatchString):
			rows[i+1] = tableRow{strings.Join(headings[1:], "|"), strings.Join(cells, "|")}
		}
	}
	return rows
}
