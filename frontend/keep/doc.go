// Package keep is the protocol by which a front port keeps its clients' sessions from one primary to the next
// (docs/adr/0021-kept-sessions.md). A connection begins in one of two ways:
//
//	KEEPSESSION 1 NEW       ──▶ +OK, and then frames
//	KEEPSESSION 1 RESUME    ──▶ +OK
//	the last KindState      ──▶ +OK, and then frames
//
// An error in place of an OK ends the connection. Behind the last OK the front port sends its client's bytes unchanged.
// The server sends frames: a Kind, a big-endian length of 64 bits, and so many bytes.
package keep
