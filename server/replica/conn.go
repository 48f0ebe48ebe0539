package replica

import (
	"net"
	"syscall"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/wake"
)

// primaryConn is the connection below the client that executes a primary's stream: session.Link. Its methods are
// called under the engine lock.
type primaryConn struct {
	conn   net.Conn
	client *session.Client
	wake   chan struct{} // primaryLink.wake
	ahead  *int64        // primaryLink.ahead
	killed func()        // is told when the link is ended here, which its goroutine may see much later
}

// Notify lets the stream go on, or ends it.
func (c *primaryConn) Notify() {
	if c.client.CloseASAP {
		_ = c.conn.Close() // which ends the link
		c.killed()
	}
	wake.Up(c.wake)
}

// Unsent is nothing: replies to a primary are thrown away.
func (c *primaryConn) Unsent() resp.Unsent { return resp.Unsent{} }

// Retain has nothing to do: a batch of the stream stays where it is until all of it is executed.
func (c *primaryConn) Retain(int) (release func()) { return func() {} }

// QueryBuffer is what has been received and not been executed.
func (c *primaryConn) QueryBuffer() (used, capacity int) { return int(*c.ahead), int(*c.ahead) }

// FD is the socket's descriptor.
func (c *primaryConn) FD() int {
	sc, ok := c.conn.(syscall.Conn)
	if !ok {
		return -1
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return -1
	}
	n := -1
	if raw.Control(func(fd uintptr) { n = int(fd) }) != nil {
		return -1
	}
	return n
}

// Remote is the primary's address.
func (c *primaryConn) Remote() string { return c.conn.RemoteAddr().String() }

// Local is this end's address.
func (c *primaryConn) Local() string { return c.conn.LocalAddr().String() }

// IsUnix is false: primaries are reached over TCP.
func (c *primaryConn) IsUnix() bool { return false }
