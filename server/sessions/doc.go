// Package sessions is a server's part in the sessions that a front port keeps (docs/adr/0021-kept-sessions.md). It
// takes them in (arrival.go), and hands them over when the server stops being the primary (departure.go).
package sessions
