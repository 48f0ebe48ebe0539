package netloop

import (
	"net"
	"os"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Detach removes the connection from its loop once all replies are written. The handler is told that it is closed, and
// the loop calls heir with a net.Conn for the socket; heir must not block. The connection is closed instead if it is
// multiplexed and so has no socket of its own, or if its peer has gone or sends more before it has the reply. Call
// Detach only from the handler's Run.
func (c *Conn) Detach(heir func(net.Conn)) { c.bequeath(func() { c.loop.release(c, heir) }) }

// bequeath closes the connection after its replies, but calls heir to take over the socket instead of closing it.
func (c *Conn) bequeath(heir func()) {
	l := c.loop
	if c.stream == nil {
		if l.heirs == nil {
			l.heirs = map[*Conn]func(){}
		}
		l.heirs[c] = heir
	}
	c.CloseAfterFlush()
}

// release passes the socket of a dropped connection to heir as a net.Conn. If any input or output is still pending, it
// closes the socket instead.
func (l *Loop) release(c *Conn, heir func(net.Conn)) {
	_ = unix.EpollCtl(l.epfd, unix.EPOLL_CTL_DEL, int(c.fd), nil) // A duplicate of the descriptor would keep it watched.
	f := os.NewFile(uintptr(c.fd), "detached")                    // non-blocking, so the runtime's poller handles it
	if !c.sentAll() || c.queued() > 0 {
		_ = f.Close()
		return
	}
	if t := c.tls; t != nil {
		if len(t.in) > 0 || t.ended {
			_ = f.Close()
			return
		}
		t.heir = f
		heir(t.conn)
		return
	}
	conn, err := net.FileConn(f)
	_ = f.Close() // FileConn has duplicated the descriptor.
	if err == nil {
		heir(sockets.Quiet(conn))
	}
}
