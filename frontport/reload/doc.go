// Package reload runs a front port, and replaces it with a new process without closing a connection
// (docs/adr/0024-reloading-a-front-port.md).
//
// The process that the supervisor has started is the parent, and stays for as long as the service runs. At first it
// serves the clients itself. For each reload it starts the program that is on disk as a child, and talks to it over a
// socket pair, the channel:
//
//	parent ──▶ child    the listening sockets
//	parent ◀── child    the sockets that the child listens on, once it knows the primary
//	parent ──▶ child    the order to accept; later retire, new settings, drain or stop
//
// A child stops at once when that channel closes. Parent and child may be of any two releases, so these messages, and
// the request that Ask sends, must keep their meaning.
//
// Start reading at Process.Run.
package reload
