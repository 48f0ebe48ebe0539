// Command valkey-check-aof checks an append-only file and repairs its end.
package main

import (
	"os"

	"valkey/cmd/internal/checkaof"
)

// version is stamped by the Makefile.
var version string

func main() { os.Exit(checkaof.Main(version)) }
