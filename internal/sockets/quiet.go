package sockets

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Quiet returns a connection that behaves like conn, but reads and writes with raw system calls, which bypass the Go
// scheduler. An ordinary system call wakes the runtime's monitor thread (sysmon), which doubles the cost of a small
// message in an idle process. Anything but a TCP connection is returned unchanged.
func Quiet(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	return &QuietConn{Conn: conn, raw: raw}
}

// QuietConn is what Quiet makes of a TCP connection.
type QuietConn struct {
	net.Conn
	raw syscall.RawConn
}

// StepMax limits the bytes of one raw system call, because the goroutine cannot be preempted during it.
const StepMax = 256 << 10

// Read implements net.Conn.
func (c *QuietConn) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	var errno unix.Errno
	err = c.raw.Read(func(fd uintptr) bool {
		n, errno = Read(int32(fd), b[:min(len(b), StepMax)])
		return errno != unix.EAGAIN
	})
	switch {
	case err != nil || errno != 0:
		return 0, c.failed("read", err, errno)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

// Write implements net.Conn.
func (c *QuietConn) Write(b []byte) (n int, err error) {
	var errno unix.Errno
	err = c.raw.Write(func(fd uintptr) bool {
		for errno = 0; n < len(b) && errno == 0; {
			var written int
			if written, errno = Write(int32(fd), b[n:min(len(b), n+StepMax)]); errno == 0 {
				n += written
			}
		}
		return errno != unix.EAGAIN
	})
	if err != nil || errno != 0 {
		return n, c.failed("write", err, errno)
	}
	return n, nil
}

// Offer writes as much of b as the socket takes without blocking. It must not run concurrently with Write. It ignores
// errors, which a later Write reports.
func (c *QuietConn) Offer(b []byte) (n int) {
	_ = c.raw.Control(func(fd uintptr) {
		if written, errno := Write(int32(fd), b[:min(len(b), StepMax)]); errno == 0 {
			n = written
		}
	})
	return n
}

// failed builds the error that package net would return. Its cause is wait (the error from the runtime's poller) if
// that is set, and otherwise errno.
func (c *QuietConn) failed(op string, wait error, errno unix.Errno) error {
	cause := os.NewSyscallError(op, errno)
	if e, ok := errors.AsType[*net.OpError](wait); ok {
		cause = e.Err
	} else if wait != nil {
		cause = wait
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: cause}
}
