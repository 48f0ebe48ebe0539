package link

import (
	"context"
	"net"
	"time"
)

// dialed is the result of one dial attempt.
type dialed struct {
	conn net.Conn
	err  error
}

// insist dials with fast retries. The kernel resends a lost SYN after a second, and then ever more rarely. That is too
// late for a former primary that comes back and accepts writes that will be lost. So a new attempt starts every
// dialAgain, in parallel with the first, which may run until ctx ends.
func insist(ctx context.Context, dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others, over := context.WithCancel(ctx)
	first := make(chan dialed, 1)
	go func() { // The goroutine ends with ctx, and insist waits for it.
		conn, err := dial(ctx)
		first <- dialed{conn, err}
		over()
	}()
	select {
	case d := <-first:
		return d.conn, d.err
	case <-time.After(dialAgain):
	}
	for others.Err() == nil {
		short, end := context.WithTimeout(others, dialAgain)
		conn, err := dial(short)
		late := short.Err() != nil
		end()
		if err == nil || !late { // The attempt has connected or was refused, rather than timing out.
			cancel()
			if d := <-first; d.conn != nil {
				_ = d.conn.Close()
			}
			return conn, err
		}
	}
	d := <-first
	return d.conn, d.err
}
