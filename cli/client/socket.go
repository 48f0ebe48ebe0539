package client

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"syscall"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Socket is a connection that was taken from the Go runtime, for a loop of its own: neither Read nor Write waits.
type Socket struct {
	FD int32

	wire *wire // nil without TLS
	rest []byte
}

// ErrAgain says that nothing more can be read for now.
var ErrAgain net.Error = again{}

type again struct{}

func (again) Error() string   { return "client: nothing more for now" }
func (again) Timeout() bool   { return true }
func (again) Temporary() bool { return true } // to the TLS layer, which goes on after such an error

// Detach takes the connection's socket out of the runtime. The connection must have nothing on the way, and is not used
// any more.
func (c *Conn) Detach() (*Socket, error) {
	conn, secured := c.Conn, (*wire)(nil)
	if layer, ok := conn.(*tls.Conn); ok {
		secured = layer.NetConn().(*wire)
		secured.layer, conn = layer, secured.Conn
	}
	owner, ok := conn.(syscall.Conn)
	if !ok {
		return nil, errors.New("not a socket")
	}
	raw, err := owner.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &Socket{wire: secured}
	var copied error
	err = raw.Control(func(fd uintptr) {
		var n int
		n, copied = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) // of the same socket, which stays non-blocking
		s.FD = int32(n)
	})
	if err := errors.Join(err, copied, conn.Close()); err != nil {
		return nil, err
	}
	if secured != nil {
		secured.socket = s
	}
	return s, nil
}

// Read receives into b. The error is ErrAgain, or the connection's end.
func (s *Socket) Read(b []byte) (int, error) {
	if s.wire != nil {
		return s.wire.layer.Read(b)
	}
	return s.receive(b)
}

func (s *Socket) receive(b []byte) (int, error) {
	n, errno := sockets.Read(s.FD, b)
	switch {
	case errno == unix.EAGAIN || errno == unix.EINTR:
		return 0, ErrAgain
	case errno != 0:
		return 0, errno
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

// Write sends b, as much as the socket takes at once; Flush sends the rest, until which b must stay as it is.
func (s *Socket) Write(b []byte) error {
	if s.wire == nil {
		s.rest = b
	} else if _, err := s.wire.layer.Write(b); err != nil {
		return err
	}
	return s.Flush()
}

// Flush goes on sending.
func (s *Socket) Flush() error {
	if s.wire != nil {
		s.rest = s.wire.records[s.wire.sent:]
	}
	for len(s.rest) > 0 {
		n, errno := sockets.Write(s.FD, s.rest)
		if errno == unix.EAGAIN {
			break
		}
		if errno != 0 && errno != unix.EINTR {
			return errno
		}
		s.rest = s.rest[max(n, 0):]
	}
	if s.wire != nil {
		s.wire.sent = len(s.wire.records) - len(s.rest)
		if len(s.rest) == 0 {
			s.wire.records, s.wire.sent = s.wire.records[:0], 0
		}
	}
	return nil
}

// Sent tells whether everything has gone out.
func (s *Socket) Sent() bool { return len(s.rest) == 0 }

// Close ends the connection.
func (s *Socket) Close() { _ = unix.Close(int(s.FD)) }

// wire is what lies below the TLS layer: the runtime's connection, and once that was detached the socket.
type wire struct {
	net.Conn
	socket  *Socket
	layer   *tls.Conn
	records []byte // for the socket, from sent on
	sent    int
}

// Read gives the TLS layer what has come.
func (w *wire) Read(b []byte) (int, error) {
	if w.socket == nil {
		return w.Conn.Read(b)
	}
	return w.socket.receive(b)
}

// Write takes records from the TLS layer.
func (w *wire) Write(b []byte) (int, error) {
	if w.socket == nil {
		return w.Conn.Write(b)
	}
	w.records = append(w.records, b...)
	return len(b), nil
}

// Secure tells whether there is TLS: then Read may have more although the socket has not.
func (s *Socket) Secure() bool { return s.wire != nil }
