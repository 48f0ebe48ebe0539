// Package netloop serves client sockets with a few event loops. No other package touches a client's socket.
//
// A Loop is one goroutine with its own epoll descriptor. A turn is one iteration of the loop, and a round is one batch
// of requests; a turn usually has one round. In a round the loop reads each ready socket once, parses all complete
// requests, passes them to the Handler in one call, and writes the replies. A request costs no goroutine, no further
// system call and no allocation. DESIGN.md says why. TLS handshakes are computed outside the loops (handshaker.go);
// afterwards the connection's loop handles its TLS (secure.go). A link (link.go) is a socket from a front port that
// carries many connections, each as a stream (stream.go).
//
// Promises:
//
//   - The requests of a connection are executed once each, in the order of arrival. They wait while the connection is
//     on hold (Conn.Hold). Package flow decides which of them run if the peer leaves, and when to read and to close.
//   - Everything about a connection happens on its own loop, in that loop's goroutine, one thing at a time. Methods
//     that other goroutines may call say so.
//   - Closed is called exactly once for every connection that Open accepted, never while Run is running.
//   - A peer cannot make a loop wait, allocate without bound, or starve others. The bounds are in limits.go.
//
// Linux only. Start reading at Handler, then Loop.turn.
package netloop
