package lab

import (
	"context"
	"net"
	"time"

	"valkey/testenv"
)

// DialerWithin returns [Host.Dial] as client libraries take it, with a timeout.
func (h *Host) DialerWithin(limit time.Duration) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, _, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		conn, err := h.Dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		return conn, nil
	}
}

// Connect returns a plain client that runs on the host.
func (h *Host) Connect(addr string, limit time.Duration) (*testenv.Client, error) {
	conn, err := h.DialerWithin(limit)(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	return testenv.NewClient(conn), nil
}
