package link

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// socket is a TCP connection of which others than its reader can tell whether it has ended. Who has seen a primary drop
// its replicas, and asks one of them, would hear that the link is up for as long as its reader has no processor.
type socket struct {
	*net.TCPConn
	quiet net.Conn // This is the same connection, for writes.
	raw   syscall.RawConn
	state atomic.Int32
	taken atomic.Int64 // bytes that were read
	done  atomic.Int64 // bytes that the reader had taken when it last came for more

	// gathering says that the reader has something to execute, and only adds what has come. It belongs to the reader.
	gathering bool
	// waited says that the reader has found the socket empty since Link.Next last looked. It belongs to the reader too.
	waited bool
}

// The states of a socket's reader.
const (
	readerBusy  int32 = iota // with what it has read, or is about to read
	readerWaits              // for more; it is done with all that came
	readerEnded              // has seen the end
)

func newSocket(c *net.TCPConn) (*socket, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	return &socket{TCPConn: c, quiet: sockets.Quiet(c), raw: raw}, nil
}

// Write is that of a net.Conn. A strict replica acknowledges each batch, which must not wake the runtime's monitor.
func (s *socket) Write(b []byte) (n int, err error) { return s.quiet.Write(b) }

// Read is that of a net.Conn.
func (s *socket) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	if s.gathering {
		return s.readArrived(b)
	}
	var failed unix.Errno
	s.done.Store(s.taken.Load())
	err = s.raw.Read(func(fd uintptr) bool {
		s.state.Store(readerBusy) // before anything is taken: see hungUp
		for failed = unix.EINTR; failed == unix.EINTR; {
			n, failed = sockets.Read(int32(fd), b[:min(len(b), sockets.StepMax)])
		}
		switch {
		case failed == unix.EAGAIN:
			s.state.Store(readerWaits)
			s.waited = true
			return false
		case failed != 0 || n == 0:
			s.state.Store(readerEnded)
		}
		return true
	})
	switch {
	case err != nil:
		return 0, err
	case failed != 0:
		return 0, &net.OpError{Op: "read", Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: failed}
	case n == 0:
		return 0, io.EOF
	}
	s.taken.Add(int64(n))
	sockets.HonorStop() // or WAIT could count a replica that was stopped before the write
	return n, nil
}

// readArrived never waits, and the reader stays busy. Its only error is EAGAIN, which TLS takes as temporary: the next
// ordinary read finds the connection's end again.
func (s *socket) readArrived(b []byte) (n int, err error) {
	var failed unix.Errno
	err = s.raw.Control(func(fd uintptr) { n, failed = sockets.Read(int32(fd), b[:min(len(b), sockets.StepMax)]) })
	if err != nil || failed != 0 || n == 0 {
		return 0, unix.EAGAIN
	}
	s.taken.Add(int64(n))
	sockets.HonorStop()
	return n, nil
}

// progress returns how many bytes have come, those that still are in the socket included, and with how many of them the
// reader is done.
func (s *socket) progress() (done, came int64) {
	waiting, err := 0, error(nil)
	if s.raw.Control(func(fd uintptr) { waiting, err = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }) != nil || err != nil {
		waiting = 0 // closed on this side
	}
	came = s.taken.Load() + int64(waiting)
	if idle, _ := s.look(); idle {
		return came, came
	}
	done = s.done.Load()
	return done, max(came, done+1) // a busy reader has something, if only what it is taking at this moment
}

// hungUp reports whether the reader is done with all that came, and nothing more is to come.
func (s *socket) hungUp() bool {
	done, closed := s.look()
	return done && closed
}

// look looks at the socket first: a reader that has emptied that in the meantime has said before that it is busy.
func (s *socket) look() (done, closed bool) {
	var b [1]byte
	n, err := 0, error(nil)
	if s.raw.Control(func(fd uintptr) {
		n, _, err = unix.Recvfrom(int(fd), b[:], unix.MSG_PEEK|unix.MSG_DONTWAIT)
	}) != nil {
		return true, true // closed on this side
	}
	closed = n <= 0 && !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR)
	return n <= 0 && s.state.Load() != readerBusy, closed
}
