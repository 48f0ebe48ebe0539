// Package sessions is a server's part in kept sessions: client connections that a front port (a proxy) moves from one
// primary to the next without the client noticing (docs/adr/0021-kept-sessions.md). It takes them in (arrival.go), and
// hands them back when the server stops being the primary (departure.go). A session's state travels as a script of
// ordinary commands, such as AUTH and SELECT, which the next primary runs.
//
// In strict mode sessions also survive a crash of the primary (docs/adr/0025-receipts.md). The terms are:
//
//   - A session is covered if each of its writes gets a receipt. A cover is the object that makes them.
//   - A receipt tells the replicas, ahead of a write, how far the session's input has run and what the replies were.
//     Every server keeps the receipts in a table ([Coverage]).
//   - A cut is a point between two requests of a session. Once all before it is committed, it is sent to the front port
//     as an anchor, from which the session could continue on another server.
//   - A ticket is a session's secret, known only to its front port and its primary.
//   - A tenure is the part of the replication stream that one primary has produced.
//   - In a recovery (recovery.go), the front port shows its ticket and last anchor to the new primary, and learns which
//     of the later requests have run, with their replies.
//   - A hog (hog.go) is a request that has kept a primary busy until it was replaced.
//
// A guest (guests.go) is a connection beyond maxclients that may turn out to be a returning session.
package sessions
