// Command valkey-cli is the client: it runs single commands, an interactive session, or modes that inspect a server.
package main

import (
	"os"

	"valkey/cli/console"
)

func main() { os.Exit(console.Main(os.Args)) }
