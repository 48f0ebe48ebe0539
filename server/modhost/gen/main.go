// Command gen writes the glue of package modhost, in whose folder it runs: the exports of the Go functions, the table
// of GetApi, and a header for the test modules.
package main

import (
	"fmt"
	"go/format"
	"os"
	"slices"
	"strings"
)

// row is a line of functions.txt.
type row struct {
	name string
	// shortfall says what the function lacks. It is empty for one that is complete.
	shortfall string
}

func main() {
	if err := generate(); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

func generate() error {
	table, err := readTable("functions.txt")
	if err != nil {
		return err
	}
	src, err := readSources(".")
	if err != nil {
		return err
	}
	if err := check(table, src); err != nil {
		return err
	}
	glue, err := format.Source([]byte(writeGlue(table, src)))
	if err != nil {
		return err
	}
	for name, text := range map[string]string{
		"glue.go": string(glue), "symbols.c": writeSymbols(table, src), "testdata/valkeymodule.h": writeHeader(table, src),
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func readTable(file string) (table []row, err error) {
	text, err := os.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		if name, shortfall, _ := strings.Cut(strings.TrimSpace(line), " "); name != "" && name != "#" {
			table = append(table, row{name, strings.TrimSpace(shortfall)})
		}
	}
	slices.SortFunc(table, func(a, b row) int { return strings.Compare(a.name, b.name) })
	return table, err
}

// check finds disagreements between the table and the sources.
func check(table []row, src *sources) error {
	for _, r := range table {
		if src.has(r.name) == strings.HasPrefix(r.shortfall, "absent:") {
			return fmt.Errorf("the text of %s must begin with \"absent:\" exactly if it is not implemented", r.name)
		}
	}
	listed := func(name string) bool { return slices.ContainsFunc(table, func(r row) bool { return r.name == name }) }
	for name := range src.api {
		if !listed(name) {
			return fmt.Errorf("api%s is not in the table", name)
		}
	}
	for name := range src.c {
		if _, twice := src.api[name]; twice || !listed(name) && name != "GetApi" {
			return fmt.Errorf("vm_%s is not in the table, or is in Go as well", name)
		}
	}
	return nil
}
