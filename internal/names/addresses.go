package names

import (
	"context"
	"errors"
	"net"
	"time"
)

// attempt is the outcome of connecting to one ip:port.
type attempt struct {
	address string
	conn    net.Conn
	err     error
}

// connectAny returns the first attempt that succeeds, or else the first failure. Each address is tried when the one
// before it has failed or had its head start. addresses must not be empty.
func (d Dialer) connectAny(ctx context.Context, addresses []string) (failed attempt) {
	ctx, cancel := context.WithCancel(ctx)
	attempts, running := make(chan attempt), 0
	defer func() {
		cancel()
		for range running {
			if late := <-attempts; late.err == nil {
				_ = late.conn.Close() // Nothing was sent.
			}
		}
	}()
	for running > 0 || len(addresses) > 0 {
		var next <-chan time.Time
		if len(addresses) > 0 {
			address := addresses[0]
			addresses = addresses[1:]
			next = time.After(nextAddressAfter)
			running++
			go func() { // The goroutine ends with ctx, and the deferred function waits for it.
				conn, err := d.Connect(ctx, address)
				attempts <- attempt{address, conn, err}
			}()
		}
		select {
		case <-next:
		case a := <-attempts:
			running--
			if a.err == nil {
				return a
			}
			// An address of another family than the source address says nothing about the peer.
			if failed.err == nil || errors.As(failed.err, new(*net.AddrError)) {
				failed = a
			}
		}
	}
	return failed
}
