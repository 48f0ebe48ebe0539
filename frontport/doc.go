// Package frontport is the front port: a proxy at a fixed address, for clients that do not support Sentinel. It
// forwards their connections to the primary that the sentinels name. It runs as a separate process, because a sentinel
// that is slowed by traffic would enter TILT.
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
//   - port: all that serves one primary. A front port has one, or with Options.Cluster one for each shard.
//   - route: the primary's address, or the reason why none is known. The follower replaces it when either changes.
//   - seed: an address in --sentinels. Package discovery adds the rest of the group, and says whom to believe.
//   - relay: an event loop that copies bytes between pairs of sockets without parsing them.
//   - session, link and stream: see package core, which has all their rules. This package gives it sockets and time.
//
// Start reading at Serve. The design is in docs/adr: 0021 (kept sessions), 0023 (shared links) and 0025 (receipts).
package frontport
