// Package repl holds a server's replication stream: the replication id, the offset, and the backlog, a chain of blocks
// that all replicas read without copying it.
//
// History is guarded by the engine lock. A Reader belongs to the event loop of the connection that it feeds, and takes
// no lock: it sees appended bytes through the atomic fields of the blocks. Start reading at History; DESIGN.md has the
// reasons for this design.
package repl
