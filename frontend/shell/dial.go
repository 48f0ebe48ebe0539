package shell

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
)

// errSource means that the address to connect from is none.
var errSource = errors.New("bind-source-addr is no address")

// Dial connects to another server: from an address of this machine unless source is empty, and over TLS unless secured
// is nil. The end of ctx ends that, and does nothing to a connection that is there.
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

// Secure makes the client's TLS handshake on a connection, unless secured is nil. An error closes the connection.
func Secure(ctx context.Context, conn net.Conn, secured *tls.Config) (net.Conn, error) {
	if secured == nil {
		return conn, nil
	}
	c := tls.Client(conn, secured)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the first error is the one to tell
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return c, nil
}
