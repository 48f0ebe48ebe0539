package frontport

import (
	"crypto/tls"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// secure is the net.Conn underneath a tls.Conn. During the TLS handshake, which runs on a goroutine, it passes through
// to the real connection. Once a wire owns the socket it never blocks: Read returns EAGAIN, which crypto/tls treats as
// temporary, and Write collects the records for the wire to send.
type secure struct {
	// Conn is nil once a wire has taken over the socket.
	net.Conn

	tls *tls.Conn
	fd  int32
	// mayRead is set while the socket may have more input.
	mayRead bool
	// records holds encrypted output that the wire has yet to send.
	records []byte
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
	s.mayRead = n == len(b) // A short read has emptied the socket, so another would only return EAGAIN.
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

// SetWriteDeadline is called by crypto/tls when it sends its close_notify alert, possibly after Conn has become nil.
func (s *secure) SetWriteDeadline(t time.Time) error {
	if s.Conn != nil {
		return s.Conn.SetWriteDeadline(t)
	}
	return nil
}

// receive reads from fd once, without blocking. It returns 0 and no error if there is no input yet.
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
