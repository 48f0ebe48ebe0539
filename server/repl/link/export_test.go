package link

import (
	"context"
	"io"
	"net"
	"sync/atomic"
)

// NewSocket wraps a connection as a link does, and returns its hungUp.
func NewSocket(c net.Conn) (s net.Conn, hungUp func() bool, err error) {
	socket, err := newSocket(c.(*net.TCPConn))
	return socket, socket.hungUp, err
}

// DialWire connects as a link does, and returns the reading side with its socket's progress.
func DialWire(ctx context.Context, o *Options) (r io.Reader, progress func() (done, came int64), err error) {
	w := &wire{heardMs: new(atomic.Int64)}
	err = w.dial(ctx, o)
	return w, w.socket.progress, err
}
