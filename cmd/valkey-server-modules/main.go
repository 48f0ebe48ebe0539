//go:build cgo

// Command valkey-server-modules is valkey-server with support for modules in shared libraries, which needs cgo.
package main

import (
	"os"

	"valkey/cmd/internal/dataserver"
	"valkey/server/modhost"
)

func main() { os.Exit(dataserver.Main(modhost.Attach)) }
