// Command pick is package part for scripts. It prints a share of its input's lines, and reports the rest on standard
// error. An empty share is an error, because `go test` would take an empty pattern to mean every test.
//
//	pick -part 2/5 -what 'fuzz targets'
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"valkey/testenv/part"
)

func main() {
	var share part.Part
	flag.Var(&share, "part", part.Usage)
	what := flag.String("what", "lines", "what the lines are, in the plural")
	flag.Parse()
	if err := run(share, *what); err != nil {
		fmt.Fprintln(os.Stderr, "pick:", err)
		os.Exit(1)
	}
}

func run(share part.Part, what string) error {
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	taken := part.Take(share, os.Stderr, what, slices.Collect(strings.Lines(string(input))))
	if len(taken) == 0 {
		return fmt.Errorf("no %s are selected", what)
	}
	_, err = os.Stdout.WriteString(strings.Join(taken, ""))
	return err
}
