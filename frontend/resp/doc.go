// Package resp speaks RESP2 and RESP3, the protocol between clients and the server, on plain byte slices.
//
// It uses no sockets and no goroutines. Its three main types are:
//
//   - Parser parses requests from a query buffer, both arrays of bulk strings and inline lines. Arguments are slices
//     of that buffer, a half-received request is not rescanned, and the caller sets all limits (Limits).
//   - Writer appends replies to a byte slice. The same calls serve both protocol versions: what RESP2 cannot express
//     is written in the form that Valkey falls back to.
//   - Reader parses replies from a stream, for connections to other servers and for tests.
//
// Nothing a peer sends makes any of them panic or grow without bound. Start reading at Parser.Next and Writer.
package resp
