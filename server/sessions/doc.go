// Package sessions is a server's part in the sessions that a front port keeps (docs/adr/0021-kept-sessions.md). It
// takes them in (arrival.go), and hands them over when the server stops being the primary (departure.go).
//
// In strict mode it also carries them through a crash (docs/adr/0025-receipts.md). Coverage has the server's table of
// receipts, each covered session has a cover, and recovery.go answers for the sessions of a primary that was lost.
package sessions
