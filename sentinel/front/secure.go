package front

import (
	"crypto/tls"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// secure lies below a tls.Conn. During the handshake, which a goroutine makes, it is the connection itself. Afterwards
// it serves a wire, and never waits: it returns EAGAIN, which TLS knows to be temporary, and collects what is written.
type secure struct {
	net.Conn // It is nil once a wire has the socket.

	tls     *tls.Conn
	fd      int32
	mayRead bool   // The socket may have more.
	records []byte // These have been written, and the wire has yet to send them.
}

// secured returns a TLS connection whose socket a wire can take over. side is tls.Client or tls.Server.
func secured(conn net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, config *tls.Config) *tls.Conn {
	s := &secure{Conn: conn}
	s.tls = side(s, config)
	return s.tls
}

func (s *secure) Read(b []byte) (int, error) {
	if s.Conn != nil {
		return s.Conn.Read(b)
	}
	if !s.mayRead {
		return 0, unix.EAGAIN
	}
	n, err := receive(s.fd, b)
	s.mayRead = n == len(b) // After a short read, another would only fail.
	if n == 0 && err == nil {
		return 0, unix.EAGAIN
	}
	return n, err
}

func (s *secure) Write(b []byte) (int, error) {
	if s.Conn != nil {
		return s.Conn.Write(b)
	}
	s.records = append(s.records, b...)
	return len(b), nil
}

// SetWriteDeadline is called by TLS around its farewell.
func (s *secure) SetWriteDeadline(t time.Time) error {
	if s.Conn != nil {
		return s.Conn.SetWriteDeadline(t)
	}
	return nil
}

// receive reads a socket once. It returns neither bytes nor an error if nothing has come.
func receive(fd int32, b []byte) (int, error) {
	switch n, errno := sockets.Read(fd, b); {
	case errno == unix.EAGAIN || errno == unix.EINTR:
		return 0, nil
	case errno != 0:
		return 0, errno
	case n == 0:
		return 0, io.EOF
	default:
		return n, nil
	}
}
