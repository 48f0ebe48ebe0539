package replica

import (
	"net"
	"syscall"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/wake"
)

// primaryConn implements session.Link for the client that executes the primary's stream. Its methods are called under
// the engine lock.
type primaryConn struct {
	conn   net.Conn
	client *session.Client
	// wake is the same channel as primaryLink.wake. It signals that the primary's blocked client may continue.
	wake chan struct{}
	// ahead points to primaryLink.ahead, the number of bytes received from the primary but not yet processed.
	ahead *int64
	// killed is called as soon as the link is closed locally, which its goroutine may notice much later.
	killed func()
}

// Notify wakes the replication link's goroutine if it waits for a blocked command. If the client has been killed, it
// closes the connection.
func (c *primaryConn) Notify() {
	if c.client.CloseASAP {
		_ = c.conn.Close() // The link's next read fails, which ends it.
		c.killed()
	}
	wake.Up(c.wake)
}

// Unsent is always empty, since replies to a primary are discarded.
func (c *primaryConn) Unsent() resp.Unsent { return resp.Unsent{} }

// Retain does nothing, since a batch's buffer stays valid until all of its commands have been executed.
func (c *primaryConn) Retain(int) (release func()) { return func() {} }

// QueryBuffer returns the bytes that have been received but not executed, as both size and capacity.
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
