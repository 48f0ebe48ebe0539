// Package sessions is a server's part in kept sessions: client connections that a front port (a proxy) moves from one
// primary to the next without the client noticing (docs/adr/0021-kept-sessions.md). It takes them in (arrival.go), and
// hands them back when the server stops being the primary (departure.go). A session's state travels as a script of
// ordinary commands, such as AUTH and SELECT, which the next primary runs.
//
// In strict mode sessions also survive a crash of the primary (docs/adr/0025-receipts.md). See [Protector]:
//
//   - Ahead of each write, a receipt tells the replicas how far the session's input has run and what the replies were.
//     Every server keeps the receipts in a table.
//   - A boundary between two requests becomes the front port's recovery point once all earlier writes are committed.
//   - In a recovery (recovery.go), the front port shows the session's token and last recovery point to the new primary,
//     and learns which of the later requests have run, with their replies.
//   - A slow request (slowrequest.go) is one that has kept a primary busy until it was replaced. If its client repeats
//     it on another connection, it is recognized by its content (slowcalls.go).
//
// A guest (guests.go) is a connection beyond maxclients that may turn out to be a returning session. The sessions
// of a link that is cut off are absent, and give way to other clients and to the data (absent.go).
package sessions
