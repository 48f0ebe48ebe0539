// Command valkey-archive stores the committed writes of a strict fleet away from its machines, and restores any second.
package main

import (
	"os"

	"valkey/cmd/internal/archiving"
)

func main() { os.Exit(archiving.Main(os.Args[1:])) }
