// Package keep is the protocol by which a front port keeps its clients' sessions from one primary to the next
// (docs/adr/0021-kept-sessions.md). Package frontport/core defines the terms. A connection begins in two ways:
//
//	KEEPSESSION 1 NEW       ──▶ +OK, and then frames
//	KEEPSESSION 1 RESUME    ──▶ +OK
//	the last KindState      ──▶ +OK, and then frames
//
// An error in place of an OK ends the connection. After the last OK the front port forwards its client's bytes
// unchanged. The server sends frames: a Kind, a 64-bit big-endian length, and a body of that length.
//
// A connection may instead become a link (package mux), each of whose streams begins in one of these ways. The number
// picks one of the server's event loops, and the answer says how many there are:
//
//	KEEPSESSION 1 LINK number    ──▶ +OK loops, and a word for the LinkLevel that the number asks for
//
// A shard's ID may follow the number. Any server that is not of that shard then refuses the link as an unknown command.
//
// On a link, NEW and RESUME may be followed by Terms. The server may then protect the session, that is, replicate
// receipts that let it survive a crash (docs/adr/0025-receipts.md), and the front port sends nothing before the first
// progress report. Terms with a Recovery continue a session whose server was lost:
//
//	KEEPSESSION 1 RESUME terms                              ──▶ an Outcome, and the state that it announces
//	that state, or else the last one and the RecoveryPoint's Replay
//	KEEPSESSION                                             ──▶ +OK, and then frames
//
// A state that has come as a Delta goes to the next server as plain requests; see State.
package keep
