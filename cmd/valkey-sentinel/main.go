// Command valkey-sentinel watches data servers, and agrees with its like on which of them is the primary.
package main

import (
	"os"

	"valkey/cmd/internal/program"
	"valkey/cmd/internal/stamp"
)

// version is the program's own, stamped by the Makefile.
var version string

func main() {
	os.Exit(program.Program{
		Name: "valkey-sentinel", Build: stamp.Version(version),
	}.Main())
}
