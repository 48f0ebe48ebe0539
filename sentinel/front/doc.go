// Package front is the front port: one fixed address for clients that know no Sentinel. It forwards their connections
// to the primary that the sentinels name, and closes them when the sentinels name another.
//
//	sentinels ──▶ follower ──▶ route ──▶ admit (a goroutine per new client) ──▶ relay (an event loop)
//
// The follower publishes a route: an address, or the reason why none is known. A new client waits for a route whose
// server takes a connection. Both sockets then go to a relay, which copies bytes without reading them. So clients keep
// their own passwords, protocol version and TLS session, and the front needs no credentials for the servers.
//
// With Options.KeepSessions a client becomes a session instead (session.go), which moves to the next primary without
// closing. An event loop (loop.go) carries its sessions as the streams of a few links (sharedlink.go):
//
//	client ──▶ session ──▶ stream ──▶ link ──▶ primary
//
// docs/adr/0021-kept-sessions.md and 0023-shared-links.md have the design.
//
// It is a process of its own, because a sentinel that is slowed by traffic would enter TILT.
//
// Start reading at Serve.
package front
