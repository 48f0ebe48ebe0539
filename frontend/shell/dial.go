package shell

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"

	"valkey/internal/names"
	"valkey/internal/sockets"
)

// errSource means that bind-source-addr is not an IP address.
var errSource = errors.New("bind-source-addr is no address")

// Dial connects to another server, from the local address source unless that is empty, and over TLS unless secured is
// nil. ctx bounds the dial and the handshake, but does not affect the established connection.
func Dial(ctx context.Context, address, source string, secured *tls.Config) (net.Conn, error) {
	conn, err := dialFrom(ctx, net.Dialer{}, address, source)
	if err != nil {
		return nil, err
	}
	return Secure(ctx, conn, secured)
}

// DialSmall is [Dial] without TLS, for a path that drops large packets.
func DialSmall(ctx context.Context, address, source string) (net.Conn, error) {
	control := func(_, _ string, socket syscall.RawConn) error { return sockets.UseSmallPackets(socket) }
	return dialFrom(ctx, net.Dialer{Control: control}, address, source)
}

func dialFrom(ctx context.Context, d net.Dialer, address, source string) (net.Conn, error) {
	if source != "" {
		ip := net.ParseIP(source)
		if ip == nil {
			return nil, errSource
		}
		d.LocalAddr = &net.TCPAddr{IP: ip}
	}
	return d.DialContext(ctx, "tcp", address)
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
