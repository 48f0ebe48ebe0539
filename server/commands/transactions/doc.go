// Package transactions holds MULTI, EXEC, DISCARD, WATCH and UNWATCH.
//
// The handlers are thin: the engine queues the commands and runs the queue (engine/transaction.go), and package
// engine/watching watches the keys. EXEC runs either the whole queue, with no other client's command in between, or
// none of it.
//
// Start reading at Commands.
package transactions

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{Discard, Exec, Multi, Unwatch, Watch}
