// Package debug implements DEBUG, which serves only tests and debugging. It is disabled unless enable-debug-command
// allows it. Unlike other container commands, DEBUG dispatches its subcommands itself, so statistics and ACLs see a
// single command. Start reading at subcommands.
package debug

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{Debug}
