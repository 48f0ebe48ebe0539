package link

import (
	"context"
	"io"
	"net"
	"sync/atomic"
)

// NewSocket wraps a connection as a replica wraps the one to its primary. hungUp reports whether the connection has
// ended and all its input has been processed.
func NewSocket(c net.Conn) (s net.Conn, hungUp func() bool, err error) {
	socket, err := newSocket(c.(*net.TCPConn))
	return socket, socket.hungUp, err
}

// DialWire connects to a primary as a replica does. It returns the connection's reader, and a function that reports how
// many bytes have been processed and how many have arrived.
func DialWire(ctx context.Context, o *Options) (r io.Reader, progress func() (done, came int64), err error) {
	w := &wire{heardMs: new(atomic.Int64)}
	err = w.dial(ctx, o)
	return w, w.socket.progress, err
}
