// Package adapter plays the server's part of package keep for the old server of a move, which is Redis or Valkey. So
// that server's clients are kept sessions too, and cut-over and go-back are a pause for them. It is pure.
//
// An [Adapter] sits between one session and its connection to the server. It forwards the bytes of both directions as
// they come, pairs each request with its reply, and learns the session's state from the requests that have succeeded.
//
// An old server cannot say which requests it has run, so only its replies prove that. Before a cut-over the sentinels
// therefore have the front ports hold back all but reads. A session is handed over if its other requests are answered,
// or if the server has refused its blocked command on stepping down. Any other session is closed.
//
// A request that the adapter cannot follow, such as MONITOR, makes the connection opaque. It keeps working, but cannot
// move.
//
// Start reading at Adapter.
package adapter
