package testenv

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// Dialer opens connections, in the form that client libraries take.
type Dialer func(ctx context.Context, network, addr string) (net.Conn, error)

// Direct dials from this machine's own network.
var Direct Dialer = new(net.Dialer).DialContext

// Within adds a timeout.
func (d Dialer) Within(limit time.Duration) Dialer {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return d(ctx, network, addr)
	}
}

// Pinned dials addr, whatever address it is asked for.
func (d Dialer) Pinned(addr string) Dialer {
	return func(ctx context.Context, network, _ string) (net.Conn, error) { return d(ctx, network, addr) }
}

// Secured adds a TLS handshake, unless config is nil.
func (d Dialer) Secured(config *tls.Config) Dialer {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		plain, err := d(ctx, network, addr)
		if err != nil || config == nil {
			return plain, err
		}
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, plain.Close())
		}
		return conn, nil
	}
}

// Connect returns a plain client.
func (d Dialer) Connect(addr string, limit time.Duration) (*Client, error) {
	conn, err := d.Within(limit)(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	return NewClient(conn), nil
}
