package sockets

import (
	"context"
	"net"
	"os"
	"time"

	"valkey/internal/hosts"
)

const (
	// BriefDialMax limits a brief dial together with its name lookup. It leaves the resolver time to give up on a dead
	// name server, which takes 5 s.
	BriefDialMax = 7 * time.Second
	// If a dial has no result after secondDialAfter, a second one starts, and both get another dialsMax. That way neither
	// a lost SYN nor a stall of this process is mistaken for a firewall.
	secondDialAfter = 250 * time.Millisecond
	dialsMax        = 400 * time.Millisecond
)

// DialIP connects to an ip:port, and gives up when its context ends.
type DialIP func(ctx context.Context, address string) (net.Conn, error)

// Briefly returns a form of dial that gives up within a second, as when a firewall drops the packets.
func Briefly(dial DialIP) DialIP {
	return func(ctx context.Context, address string) (net.Conn, error) { return dialTwice(ctx, address, dial) }
}

// dialTwice returns the outcome of whichever of two dials ends first.
func dialTwice(ctx context.Context, address string, dial DialIP) (net.Conn, error) {
	type outcome struct {
		conn net.Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	outcomes, running := make(chan outcome), 0
	defer func() {
		cancel()
		for range running {
			if late := <-outcomes; late.err == nil {
				_ = late.conn.Close() // Nothing was sent on this connection, so an error from Close loses nothing.
			}
		}
	}()
	for _, patience := range [...]time.Duration{secondDialAfter, dialsMax} {
		running++
		go func() { // The goroutine ends with ctx, and the deferred function waits for it.
			conn, err := dial(ctx, address)
			outcomes <- outcome{conn, err}
		}()
		select {
		case o := <-outcomes:
			running--
			return o.conn, o.err
		case <-time.After(patience):
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp " + hosts.Of(address), Err: os.ErrDeadlineExceeded}
}
