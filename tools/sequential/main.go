// Command sequential prints, one per line, the packages without concurrency, which the race detector's test run leaves
// out. It runs in the repository's root.
package main

import (
	"fmt"
	"os"

	"valkey/tools/tidy"
)

func main() {
	folders, err := tidy.Sequential(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(os.Stderr, "sequential:", err)
		os.Exit(1)
	}
	for _, folder := range folders {
		fmt.Fprintln(os.Stdout, "valkey/"+folder)
	}
}
