// Package link is a replica's connection to its primary. It performs the handshake, sends PSYNC, receives the snapshot
// of a full sync (called a "copy" in identifiers), and then returns the stream's commands as they arrive.
//
// It knows nothing of the data: the caller pulls, step by step, and decides what to do with the snapshot and the
// stream. Handshake is a pure state machine of the dialogue. A Link ends with its connection, and reconnecting is up to
// the caller. A background goroutine writes keepalives and acknowledgements. In a dual-channel sync, where the snapshot
// comes over a second connection, another goroutine buffers the stream meanwhile, in the "reserve".
//
// Start reading at Link, then Handshake.
package link
