// Package core has the rules by which a front port keeps its clients' sessions from one primary to the next. It is
// pure: a [Pool] gets its time, its sockets and its route (the choice of a primary) from an event loop of package
// front, or from the simulator.
//
// A session has a part for each job: requests and replies buffer the two directions, recoveryPoints confirms,
// handOverWait leaves a former primary, search and handshake reach the next one, and exit ends the session.
// stall.go has its wait for the network. Each link has a watch, which replaces the link if it is dead, and
// consolidation.go brings the sessions back to one link afterwards. adapted.go has the sessions of a move's old server.
//
// # Terms
//
//   - session: a client connection that outlives its server. It keeps the requests that may have to be sent again.
//   - link: a connection to the primary that many sessions share (package mux).
//   - stream: one session's flow-controlled byte stream within a link.
//   - migration: a stream's change to another link of the same server. Its session stays live.
//   - progress report: the server's report, after each batch, of how many request bytes it has consumed (package keep).
//   - recovery point: a progress report up to which all requests are answered and committed. Recovery from a crash
//     starts there.
//   - receipt: a record, sent to the replicas ahead of a write, of a session's input position, state and replies.
//   - recovery token: a random secret from the primary, with which a session fetches its receipts from the next
//     primary.
//   - crash-protected: said of a session that gets recovery points, receipts and a recovery token. That takes strict
//     mode and a link.
//
// # States of a session
//
// Session.phase is resting (no server; waiting to retry), queued (no server; waiting for its turn), greeting (in the
// handshake with a server), live (forwarding), closing (sending the client its last replies) or closed.
//
//	from      to        cause
//	(new)     greeting  a client is admitted (Pool.Admit)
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
// (handoverwait.go). Without a hand-over it can move only if it is idle or can recover from a recovery point.
//
// # Example: INCR across a crash
//
// The key n is 41 on the strict primary A and its in-sync replica B. A session is live on A, and its last recovery
// point says that A has consumed 100 bytes of requests.
//
//  1. The client sends INCR n, which is 21 bytes. The session forwards them and keeps a copy in Session.requests.
//  2. A runs the command. It sends B a receipt (input up to byte 121, the session's state, the reply ":42") and then
//     the write. A crashes before it sends the next recovery point. The client has seen nothing, because deliver passes
//     replies on only up to a recovery point.
//  3. The link fails. move discards any held replies and rewinds the requests to byte 100. The session alternates
//     between greeting and resting while the route still names A.
//  4. The sentinels promote B, and the route changes. The session greets B with KEEPSESSION 1 RESUME, its recovery
//     token and its recovery point. B finds the receipt, and answers that 21 bytes have run. It adds the receipt's
//     state: commands such as AUTH and SELECT that rebuild the session.
//  5. The session sends that state back. B runs it, and then sends ":42" and a new recovery point. arrive drops the 21
//     bytes from the requests and delivers the reply. The session is live again, and n is 42.
//
// If the write had not reached B, B would answer that 0 bytes have run, and the session would send INCR n again, with
// the same result. If B cannot prove either case, for example after a restart, the client's connection is closed.
//
// Start reading at Pool.
package core
