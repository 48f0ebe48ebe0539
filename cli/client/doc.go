// Package client is the connection code that valkey-cli and valkey-benchmark share. It parses the server's address from
// options or a URI, dials with or without TLS, and exchanges commands and replies using package resp.
//
// A Conn belongs to one goroutine. Start reading at Target, then Conn.
package client
