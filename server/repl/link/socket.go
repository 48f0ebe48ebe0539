package link

import (
	"errors"
	"net"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// socket is a TCP connection whose closing other goroutines can detect before its reader does. Otherwise a client that
// has seen a primary drop its replicas could still be told by a replica that its link is up, until the reader is next
// scheduled.
type socket struct {
	*sockets.Gated
	in  *sockets.Receiver
	raw syscall.RawConn
	// isIdle is set while the reader has processed all that it has read, and waits for more or has seen the end.
	isIdle atomic.Bool
	// taken is the total bytes read.
	taken atomic.Int64
	// done is the value of taken when the reader last came for more, having processed all those bytes.
	done atomic.Int64

	// gathering makes Read return only what has already arrived, because the reader has data to execute. Only the reading
	// goroutine uses the field.
	gathering bool
	// waited is set if the reader has found the socket empty since Link.Next last cleared the flag. Only the reading
	// goroutine uses it.
	waited bool
}

// newSocket takes over the socket of c, and closes c.
func newSocket(c *net.TCPConn) (*socket, error) {
	gated, err := sockets.NewGated(c)
	if err != nil {
		return nil, err
	}
	s := &socket{Gated: gated}
	s.in = sockets.NewReceiver(gated, s.setWaits)
	s.raw, err = gated.SyscallConn()
	return s, err
}

// setWaits marks the reader as busy before it consumes any byte; see look.
func (s *socket) setWaits(waits bool) {
	s.isIdle.Store(waits)
	s.waited = s.waited || waits
}

// Read implements net.Conn, and keeps the reader's state and counters current.
func (s *socket) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	if s.gathering {
		return s.readArrived(b)
	}
	s.done.Store(s.taken.Load())
	if n, err = s.in.Read(b); err != nil {
		s.isIdle.Store(true)
	}
	s.taken.Add(int64(n))
	return n, err
}

// readArrived is Read without blocking; the reader stays busy. Its only error is EAGAIN, which TLS treats as
// temporary. If the connection has ended, the next ordinary Read finds that out.
func (s *socket) readArrived(b []byte) (n int, err error) {
	var failed unix.Errno
	err = s.raw.Control(func(fd uintptr) { n, failed = sockets.Read(int32(fd), b[:min(len(b), sockets.StepMax)]) })
	if err != nil || failed != 0 || n == 0 {
		return 0, unix.EAGAIN
	}
	s.taken.Add(int64(n))
	sockets.HonorStop() // Otherwise WAIT could count a replica that got SIGSTOP before the primary's write.
	return n, nil
}

// progress returns how many bytes the reader has finished processing, and how many have arrived, including those still
// in the socket.
func (s *socket) progress() (done, came int64) {
	waiting, err := 0, error(nil)
	if s.raw.Control(func(fd uintptr) { waiting, err = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }) != nil || err != nil {
		waiting = 0 // The socket was closed locally.
	}
	came = s.taken.Load() + int64(waiting)
	if idle, _ := s.look(); idle {
		return came, came
	}
	done = s.done.Load()
	return done, max(came, done+1) // A busy reader always has work left, if only the bytes that it is reading right now.
}

// hungUp reports whether the connection has ended and the reader has processed all that arrived.
func (s *socket) hungUp() bool {
	done, closed := s.look()
	return done && closed
}

// look reports whether the reader has processed all that arrived, and whether the connection has ended. It peeks at the
// socket before it loads the state, because a reader marks itself busy before it empties the socket.
func (s *socket) look() (done, closed bool) {
	var b [1]byte
	n, err := 0, error(nil)
	if s.raw.Control(func(fd uintptr) {
		n, _, err = unix.Recvfrom(int(fd), b[:], unix.MSG_PEEK|unix.MSG_DONTWAIT)
	}) != nil {
		return true, true // The socket was closed locally.
	}
	closed = n <= 0 && !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR)
	return n <= 0 && s.isIdle.Load(), closed
}
