package sockets

import (
	"cmp"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Gated is a TCP connection whose reader can wait in the kernel, as a busy event loop does. For that the socket must be
// out of the runtime's poller, or each message would wake a second thread. The poller watches an epoll descriptor
// instead, the gate, which reports the socket only while input is rare; see Receiver.
//
// Gated has the methods of net.Conn, except Read.
type Gated struct {
	socket, gate       *os.File
	rawSocket, rawGate syscall.RawConn
	local, remote      net.Addr
	// writeBy is the deadline of writes. It is nil or zero for none.
	writeBy atomic.Pointer[time.Time]
	sender  sender
}

// NewGated takes over the socket of conn, and closes conn in any case.
func NewGated(conn *net.TCPConn) (*Gated, error) {
	defer func() { _ = conn.Close() }() // The duplicate keeps the socket open.
	g := &Gated{local: conn.LocalAddr(), remote: conn.RemoteAddr()}
	g.sender.send = g.send
	if err := g.open(conn); err != nil {
		_, _ = g.socket.Close(), g.gate.Close() // Nothing was written, and a nil file only returns an error.
		return nil, g.failed("open", err)
	}
	return g, nil
}

func (g *Gated) open(conn *net.TCPConn) error {
	fd, err := Duplicate(conn)
	if err != nil {
		return err
	}
	if g.socket, g.rawSocket, err = newFile(int(fd), false); err != nil {
		return err
	}
	epfd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	if g.gate, g.rawGate, err = newFile(epfd, true); err != nil {
		return err
	}
	return g.setGate(unix.EPOLL_CTL_ADD)
}

// newFile wraps fd and makes it non-blocking. os.NewFile gives it to the poller only if it is non-blocking already.
func newFile(fd int, isPolled bool) (*os.File, syscall.RawConn, error) {
	before := unix.SetNonblock(fd, isPolled)
	f := os.NewFile(uintptr(fd), "socket")
	raw, err := f.SyscallConn()
	return f, raw, errors.Join(before, err, unix.SetNonblock(fd, true))
}

// Duplicate returns a copy of a connection's file descriptor. The Go runtime does not poll the copy.
func Duplicate(conn syscall.Conn) (int32, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	fd, failure := 0, error(nil)
	err = raw.Control(func(s uintptr) { fd, failure = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) })
	return int32(fd), cmp.Or(err, failure)
}

// setGate opens the gate with EPOLL_CTL_ADD, and shuts it with EPOLL_CTL_DEL.
func (g *Gated) setGate(op int) error {
	var inner, failure error
	outer := g.rawGate.Control(func(gate uintptr) {
		inner = g.rawSocket.Control(func(fd uintptr) {
			failure = unix.EpollCtl(int(gate), op, int(fd), &unix.EpollEvent{Events: unix.EPOLLIN})
		})
	})
	return cmp.Or(outer, inner, failure)
}

// sender is the state of one Write. It is kept in the connection so that a write allocates nothing.
type sender struct {
	mu   sync.Mutex
	send func(fd uintptr)
	rest []byte
	err  error
}

// Write implements net.Conn. A full socket blocks the thread, so it suits a peer that gets little.
func (g *Gated) Write(b []byte) (int, error) {
	s := &g.sender
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rest, s.err = b, nil
	closed := g.rawSocket.Control(s.send)
	return len(b) - len(s.rest), g.failed("write", cmp.Or(closed, s.err))
}

// deadlinePoll is how often a blocked write looks at its deadline, which may have changed.
const deadlinePoll = 100 * time.Millisecond

func (g *Gated) send(fd uintptr) {
	for s := &g.sender; len(s.rest) > 0 && s.err == nil; {
		n, errno := Write(int32(fd), s.rest[:min(len(s.rest), StepMax)])
		switch by := g.writeBy.Load(); {
		case errno == 0:
			s.rest = s.rest[n:]
		case errno != unix.EAGAIN:
			s.err = errno
		case by != nil && !by.IsZero() && time.Until(*by) <= 0:
			s.err = os.ErrDeadlineExceeded
		default:
			await(fd, unix.POLLOUT, deadlinePoll)
		}
	}
}

// failed builds the error that package net would return for cause, which may be nil.
func (g *Gated) failed(op string, cause error) error {
	if cause == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: "tcp", Source: g.local, Addr: g.remote, Err: cause}
}

// Close implements net.Conn.
func (g *Gated) Close() error {
	_ = g.shutdown(unix.SHUT_RDWR) // This ends the waits in the kernel. It fails only if they have ended anyway.
	return g.failed("close", cmp.Or(g.gate.Close(), g.socket.Close()))
}

// CloseWrite ends the sending side.
func (g *Gated) CloseWrite() error { return g.shutdown(unix.SHUT_WR) }

func (g *Gated) shutdown(how int) (err error) {
	closed := g.rawSocket.Control(func(fd uintptr) { err = unix.Shutdown(int(fd), how) })
	return g.failed("shutdown", cmp.Or(closed, err))
}

// SyscallConn implements syscall.Conn. Only the result's Control may be used.
func (g *Gated) SyscallConn() (syscall.RawConn, error) { return g.rawSocket, nil }

// LocalAddr implements net.Conn.
func (g *Gated) LocalAddr() net.Addr { return g.local }

// RemoteAddr implements net.Conn.
func (g *Gated) RemoteAddr() net.Addr { return g.remote }

// SetReadDeadline implements net.Conn. A reader that waits in the kernel notices it up to briskFor late.
func (g *Gated) SetReadDeadline(t time.Time) error { return g.gate.SetReadDeadline(t) }

// SetWriteDeadline implements net.Conn. It only limits the wait for a full socket.
func (g *Gated) SetWriteDeadline(t time.Time) error {
	g.writeBy.Store(&t)
	return nil
}

// SetDeadline implements net.Conn.
func (g *Gated) SetDeadline(t time.Time) error {
	return errors.Join(g.SetReadDeadline(t), g.SetWriteDeadline(t))
}
