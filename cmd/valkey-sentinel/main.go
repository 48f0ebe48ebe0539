// Command valkey-sentinel monitors data servers, and agrees with the other sentinels on which of them is the primary.
package main

import (
	"os"

	"valkey/cmd/internal/program"
	"valkey/internal/version"
)

func main() { os.Exit(program.Program{Build: version.Commit()}.Main()) }
