// Command valkey-check-rdb checks an RDB file and says whether the server will load it.
package main

import (
	"os"

	"valkey/cmd/internal/checkrdb"
)

// version is stamped by the Makefile.
var version string

func main() { os.Exit(checkrdb.Main(version)) }
