package front

import (
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// chunk is the buffer of one read.
type chunk [chunkBytes]byte

// wire is a connection of a kept session. It holds no buffer while it waits, and allocates nothing for a read or a
// write. One goroutine may read while another writes.
type wire struct {
	net.Conn // This is socket, or TLS on top of it.

	socket *polled
	chunks *sync.Pool

	// These belong to the reader.
	poll   func(fd uintptr) bool // This is tryRead, made once.
	chunk  *chunk
	filled int
	err    error
}

func newWire(conn net.Conn, chunks *sync.Pool) (*wire, error) {
	raw, err := conn.(socket).SyscallConn()
	if err != nil {
		return nil, err
	}
	p := &polled{Conn: conn, raw: raw, fd: -1}
	w := &wire{Conn: p, socket: p, chunks: chunks}
	w.poll, p.poll = w.tryRead, p.tryWrite
	return w, nil
}

// next waits for bytes. They are valid until the next call.
func (w *wire) next() ([]byte, error) {
	if err := w.socket.raw.Read(w.poll); err != nil {
		return nil, err
	}
	if w.filled == 0 {
		return nil, w.err
	}
	return w.chunk[:w.filled], nil
}

func (w *wire) tryRead(fd uintptr) (done bool) {
	if w.chunk == nil {
		w.chunk = w.chunks.Get().(*chunk)
	}
	w.socket.fd = int32(fd)
	w.filled, w.err = w.Read(w.chunk[:])
	w.socket.fd = -1
	if w.filled > 0 {
		return true
	}
	w.release()
	return w.err != unix.EAGAIN //nolint:errorlint // Neither layer wraps it, and this is the hot path.
}

// release ends the use of what next has returned.
func (w *wire) release() {
	if w.chunk != nil {
		w.chunks.Put(w.chunk)
		w.chunk = nil
	}
}

// abort closes the socket without TLS's farewell, which could block.
func (w *wire) abort() { _ = w.socket.Close() }

// endOutput tells the peer that nothing more will come.
func (w *wire) endOutput() { _ = w.Conn.(halfCloser).CloseWrite() } // A read shows any failure.

// gaveUp reports whether the peer has hung up during a long wait. Its requests must not run then: a client that has
// timed out sends them again on another connection. After a short wait it more likely never wanted the replies.
func (w *wire) gaveUp(waitedSince time.Time) bool {
	if time.Since(waitedSince) < abandonAfter {
		return false
	}
	polls := []unix.PollFd{{Events: unix.POLLRDHUP}}
	err := w.socket.raw.Control(func(fd uintptr) {
		polls[0].Fd = int32(fd)
		_, _ = unix.Poll(polls, 0) // It is interrupted only if there is no event.
	})
	return err != nil || polls[0].Revents != 0
}

// polled is the socket below a wire. During tryRead it returns EAGAIN instead of waiting, which TLS knows to be
// temporary. Otherwise, as in a handshake, it reads as usual.
type polled struct {
	net.Conn
	raw syscall.RawConn
	fd  int32 // It is -1 outside tryRead.

	// These belong to the writer.
	poll   func(fd uintptr) bool // This is tryWrite, made once.
	unsent []byte
	errno  unix.Errno
}

func (p *polled) Read(b []byte) (int, error) {
	if p.fd < 0 {
		return p.Conn.Read(b)
	}
	switch n, errno := sockets.Read(p.fd, b); {
	case errno != 0:
		return 0, errno
	case n == 0:
		return 0, io.EOF
	default:
		return n, nil
	}
}

func (p *polled) Write(b []byte) (int, error) {
	p.unsent, p.errno = b, 0
	err := p.raw.Write(p.poll)
	n := len(b) - len(p.unsent)
	p.unsent = nil
	if err == nil && p.errno != 0 {
		err = p.errno
	}
	return n, err
}

func (p *polled) tryWrite(fd uintptr) (done bool) {
	for len(p.unsent) > 0 {
		var n int
		if n, p.errno = sockets.Write(int32(fd), p.unsent[:min(len(p.unsent), sockets.StepMax)]); p.errno != 0 {
			return p.errno != unix.EAGAIN
		}
		p.unsent = p.unsent[n:]
	}
	return true
}

func (p *polled) CloseWrite() error { return p.Conn.(socket).CloseWrite() }
