package shell

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"valkey/internal/names"
)

// errSource means that bind-source-addr is not an IP address.
var errSource = errors.New("bind-source-addr is no address")

// Dial connects to another server, from the local address source unless that is empty, and over TLS unless secured is
// nil. ctx bounds the dial and the handshake, but does not affect the established connection.
func Dial(ctx context.Context, address, source string, secured *tls.Config) (net.Conn, error) {
	d := net.Dialer{}
	if source != "" {
		ip := net.ParseIP(source)
		if ip == nil {
			return nil, errSource
		}
		d.LocalAddr = &net.TCPAddr{IP: ip}
	}
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return Secure(ctx, conn, secured)
}

// ByName returns a dialer for the servers of a fleet, with source and secured as in [Dial]. Its connections have yet to
// pass [Secure].
func ByName(book *names.Book, source string, secured *tls.Config) names.Dialer {
	connect := func(ctx context.Context, address string) (net.Conn, error) { return Dial(ctx, address, source, nil) }
	return names.Dialer{Book: book, Connect: connect, TLS: secured}
}

// Secure runs the client side of a TLS handshake on conn, unless secured is nil. It closes conn on an error.
func Secure(ctx context.Context, conn net.Conn, secured *tls.Config) (net.Conn, error) {
	if secured == nil {
		return conn, nil
	}
	c := tls.Client(conn, secured)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // The handshake's error is the one to report.
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return c, nil
}
