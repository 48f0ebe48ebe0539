// Package replica is the replica's side of replication: it connects to the primary, takes a full sync if it must,
// executes the stream, and reconnects when the connection ends. Package core makes the decisions, and this package
// carries them out. In identifiers, a "copy" is the snapshot of a full sync.
//
// One goroutine per primary runs one connection after the other. It reads without a lock, and takes the engine lock
// only briefly: to step the core, and to execute. Start reading at primaryLink.connection.
package replica
