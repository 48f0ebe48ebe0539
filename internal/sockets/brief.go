package sockets

import (
	"cmp"
	"context"
	"net"
	"os"
	"time"
)

const (
	// lookupMax limits a name lookup. It leaves the resolver time to give up on a dead name server, which takes 5 s.
	lookupMax = 6 * time.Second
	// If a dial has no result after secondDialAfter, a second one starts, and both get another dialsMax. That way neither
	// a lost SYN nor a stall of this process is mistaken for a firewall.
	secondDialAfter = 250 * time.Millisecond
	dialsMax        = 400 * time.Millisecond
)

// DialIP connects to an IP address, and gives up when its context ends.
type DialIP func(ctx context.Context, ip string) (net.Conn, error)

// DialBriefly connects to a host, giving up on each of its addresses within a second, as when a firewall drops the
// packets. It resolves a name first, so that a slow name server does not count against that second.
func DialBriefly(ctx context.Context, host string, dial DialIP) (net.Conn, error) {
	lookup, cancel := context.WithTimeout(ctx, lookupMax)
	defer cancel()
	ips, first := net.DefaultResolver.LookupHost(lookup, host)
	for _, ip := range ips {
		conn, err := dialTwice(ctx, ip, dial)
		if err == nil {
			return conn, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// dialTwice returns the outcome of whichever of two dials ends first.
func dialTwice(ctx context.Context, ip string, dial DialIP) (net.Conn, error) {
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
			conn, err := dial(ctx, ip)
			outcomes <- outcome{conn, err}
		}()
		select {
		case o := <-outcomes:
			running--
			return o.conn, o.err
		case <-time.After(patience):
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp " + ip, Err: os.ErrDeadlineExceeded}
}
