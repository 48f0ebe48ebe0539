// Package front is the front port: a proxy at a fixed address, for clients that do not support Sentinel. It forwards
// their connections to the primary that the sentinels name. It runs as a separate process, because a sentinel that is
// slowed by traffic would enter TILT.
//
//	sentinels ──▶ follower ──▶ route ──▶ admit (a goroutine per new client) ──▶ relay or session
//
// A new client waits for a route whose primary accepts a connection. By default both sockets then go to a relay, which
// closes them when the sentinels name another primary. Clients keep their own passwords, protocol version and TLS
// session, so the front port needs no credentials for the servers. With Options.KeepSessions a client becomes a session
// instead, which an event loop (loop.go) moves to the next primary without closing the client's connection:
//
//	client ──▶ session ──▶ stream ──▶ link ──▶ primary
//
// # Terms
//
//   - route: the primary's address, or the reason why none is known. The follower replaces it when either changes.
//   - relay: an event loop that copies bytes between pairs of sockets without parsing them.
//   - session: a client connection that outlives its server. It keeps the requests that may have to be sent again.
//   - link: a connection to the primary that many sessions share (package mux).
//   - stream: one session's flow-controlled byte stream within a link.
//   - checkpoint: the server's report, after each batch, of how many request bytes it has consumed (package keep).
//   - anchor: a checkpoint up to which all requests are answered and committed. Recovery from a crash starts there.
//   - receipt: a record, sent to the replicas ahead of a write, of a session's input position, state and replies.
//   - ticket: a random secret from the primary, with which a session fetches its receipts from the next primary.
//   - covered: said of a session that gets anchors, receipts and a ticket. That takes strict mode and a link.
//
// # States of a session
//
// session.phase is resting (no server; waiting to retry), queued (no server; waiting for its turn), greeting (in the
// handshake with a server), live (forwarding), closing (sending the client its last replies) or closed.
//
//	from      to        cause
//	(new)     greeting  a client is admitted (begin)
//	greeting  live      the server accepts the session (arrive)
//	greeting  resting   the attempt fails or times out (fail), or the route changes (reroute)
//	live      resting   the server hands the session over, is lost, or is replaced and stays silent (move)
//	resting   greeting  a retry is due or the route changes, and the client is waiting for a reply (seek, hurry)
//	resting   queued    a retry is due or the route changes, and the client is waiting for nothing (seek)
//	queued    greeting  the session's turn comes (mover.advance), or the client sends a request (hurry)
//	any above closing   the client, the server or a drain ends the session (finish); or it cannot move, is
//	                    refused for good, or reaches no primary in time (lose, abandon)
//	closing   closed    the replies are sent and the client has hung up, or a timeout expires (linger, tick)
//
// When the route changes, a live session stops sending and waits briefly for the old primary to hand it over
// (farewell.go). Without a hand-over it can move only if it is idle or can recover from an anchor.
//
// # Example: INCR across a crash
//
// The key n is 41 on the strict primary A and its in-sync replica B. A session is live on A, and its last anchor says
// that A has consumed 100 bytes of requests.
//
//  1. The client sends INCR n, which is 21 bytes. The session forwards them and keeps a copy in session.requests.
//  2. A runs the command. It sends B a receipt (input up to byte 121, the session's state, the reply ":42") and then
//     the write. A crashes before it sends the next anchor. The client has seen nothing, because deliver passes
//     replies on only up to an anchor.
//  3. The link fails. move discards any held replies and rewinds the requests to byte 100. The session alternates
//     between greeting and resting while the route still names A.
//  4. The sentinels promote B, and the route changes. The session greets B with KEEPSESSION 1 RESUME, its ticket and
//     its anchor. B finds the receipt, and answers that 21 bytes have run. It adds the receipt's state: commands such
//     as AUTH and SELECT that rebuild the session.
//  5. The session sends that state back. B runs it, and then sends ":42" and a new anchor. arrive drops the 21 bytes
//     from the requests and delivers the reply. The session is live again, and n is 42.
//
// If the write had not reached B, B would answer that 0 bytes have run, and the session would send INCR n again, with
// the same result. If B cannot prove either case, for example after a restart, the client's connection is closed.
//
// Start reading at Serve. The design is in docs/adr: 0021 (kept sessions), 0023 (shared links) and 0025 (receipts).
package front
