// Package replica is the server as the replica of a primary: it connects, takes a copy where it must, executes the
// stream, and begins again when the connection ends. Package core decides; this one does.
//
// A goroutine per primary runs one connection after the other. It reads without a lock, and takes the engine lock for
// short holds: to step the core, and to execute. Start reading at primaryLink.connection.
package replica
