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

// Socket is a non-blocking connection that was detached from Go's network poller, for use in the caller's own event
// loop.
type Socket struct {
	FD int32

	// wire is nil without TLS.
	wire *wire
	rest []byte
}

// ErrAgain says that nothing more can be read for now.
var ErrAgain net.Error = again{}

type again struct{}

func (again) Error() string   { return "client: nothing more for now" }
func (again) Timeout() bool   { return true }
func (again) Temporary() bool { return true } // Temporary keeps crypto/tls from treating the error as fatal.

// Detach moves the connection's socket out of Go's network poller. No request or reply may be in flight, and c must not
// be used afterwards.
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
		n, copied = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) // The duplicate stays non-blocking.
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

// Read reads into b. It returns ErrAgain if no data is available; any other error means that the connection has ended.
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

// Write sends as much of b as the socket accepts without blocking, and Flush sends the remainder. The caller must not
// change b until Sent reports true.
func (s *Socket) Write(b []byte) error {
	if s.wire == nil {
		s.rest = b
	} else if _, err := s.wire.layer.Write(b); err != nil {
		return err
	}
	return s.Flush()
}

// Flush sends as much of the pending output as the socket accepts without blocking.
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

// Sent reports whether all output has been written to the socket.
func (s *Socket) Sent() bool { return len(s.rest) == 0 }

// Close ends the connection.
func (s *Socket) Close() { _ = unix.Close(int(s.FD)) }

// wire is the transport below the TLS layer. It uses the ordinary net.Conn until Detach, and the Socket afterwards.
type wire struct {
	net.Conn
	socket *Socket
	layer  *tls.Conn
	// records buffers the encrypted output for the socket. records[sent:] is still unsent.
	records []byte
	sent    int
}

// Read returns received bytes to the TLS layer.
func (w *wire) Read(b []byte) (int, error) {
	if w.socket == nil {
		return w.Conn.Read(b)
	}
	return w.socket.receive(b)
}

// Write accepts records from the TLS layer. After Detach it only buffers them for Socket.Flush.
func (w *wire) Write(b []byte) (int, error) {
	if w.socket == nil {
		return w.Conn.Write(b)
	}
	w.records = append(w.records, b...)
	return len(b), nil
}

// Secure reports whether the connection uses TLS. If so, Read may have buffered data even when the socket has none.
func (s *Socket) Secure() bool { return s.wire != nil }
