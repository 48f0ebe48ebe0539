package front

import (
	"crypto/tls"
	"errors"
	"net"

	"golang.org/x/sys/unix"

	"valkey/internal/bytequeue"
	"valkey/internal/sockets"
)

// wire is a socket of a loop, with or without TLS. It never waits, and holds no buffer at rest.
type wire struct {
	loop   *loop
	owner  wireOwner
	secure *secure // It is nil without TLS.
	unsent bytequeue.Queue
	fd     int32
	events uint32 // epoll watches for these. They are 0 until the wire is registered.

	failed  bool // Nothing can be written any more. What has been received can still be read.
	ending  bool // The sending side is closed once everything is sent.
	again   bool // The wire is in loop.rereads.
	dropped bool
}

// wireOwner is a session, for its client, or a link to a server.
type wireOwner interface {
	// serve is called when the wire may have input, or has sent what was waiting. A call without cause does no harm.
	serve(readable bool)
}

// newWire takes the socket of a connection, which is plain or comes from secured. Unless it fails, it closes the
// connection. Any goroutine may call it.
func newWire(conn net.Conn) (*wire, error) {
	w := new(wire)
	if t, ok := conn.(*tls.Conn); ok {
		w.secure = t.NetConn().(*secure)
		conn = w.secure.Conn
	}
	var err error
	if w.fd, err = duplicate(conn); err != nil {
		return nil, err
	}
	_ = conn.Close() // The duplicate keeps the socket open.
	if w.secure != nil {
		w.secure.Conn, w.secure.fd = nil, w.fd
	}
	return w, nil
}

// read returns what has come, which is valid until the loop's next read. It may return neither bytes nor an error.
func (w *wire) read(limit int) ([]byte, error) {
	room := w.loop.input[:limit]
	if w.secure == nil {
		n, err := receive(w.fd, room)
		return room[:n], err
	}
	w.secure.mayRead = true
	var total int
	var err error
	for total < limit && err == nil {
		var n int
		n, err = w.secure.tls.Read(room[total:])
		total += n
	}
	w.sendRecords() // TLS may have answered something itself.
	switch {
	case errors.Is(err, unix.EAGAIN):
	case total == 0:
		return nil, err
	default: // No event announces what TLS has buffered, be it bytes or the error.
		w.loop.reread(w)
	}
	return room[:total], nil
}

// write sends bytes, and keeps what the socket does not take.
func (w *wire) write(b []byte) {
	if w.secure == nil {
		w.send(b)
		return
	}
	s, l := w.secure, w.loop
	s.records = l.records
	if _, err := s.tls.Write(b); err != nil {
		w.fail()
	}
	l.records = s.records[:0]
	w.sendRecords()
}

func (w *wire) sendRecords() {
	w.send(w.secure.records)
	w.secure.records = nil
}

func (w *wire) send(b []byte) {
	if len(b) > 0 && !w.isBehind() {
		b = b[w.offer(b):]
	}
	if !w.failed {
		w.unsent.Push(&w.loop.blocks, b)
	}
}

// offer returns how many bytes the socket has taken.
func (w *wire) offer(b []byte) int {
	if w.failed {
		return 0
	}
	n, errno := sockets.Write(w.fd, b)
	if errno == 0 {
		return n
	}
	if errno != unix.EAGAIN && errno != unix.EINTR {
		w.fail()
	}
	return 0
}

// flush sends what has waited, up to the wire's share of a turn.
func (w *wire) flush() {
	for sent := 0; w.isBehind() && sent < readMax; {
		next := w.unsent.Peek()
		n := w.offer(next)
		w.unsent.Advance(n)
		w.unsent.Retain(&w.loop.blocks, 0)
		sent += n
		if n < len(next) {
			break
		}
	}
	if w.ending && !w.isBehind() {
		_ = unix.Shutdown(int(w.fd), unix.SHUT_WR) // A read shows any failure.
	}
}

// isBehind reports whether bytes wait for the socket.
func (w *wire) isBehind() bool { return w.unsent.Unread() > 0 }

func (w *wire) fail() {
	w.failed = true
	w.unsent.Clear(&w.loop.blocks)
}

// endOutput tells the peer that nothing will follow what has been written.
func (w *wire) endOutput() {
	if w.ending {
		return
	}
	w.ending = true
	if w.secure != nil && w.secure.tls.CloseWrite() == nil {
		w.sendRecords()
	}
	w.flush()
}

// watch has epoll report what the wire waits for. In a steady flow that never changes, and costs no system call.
func (w *wire) watch(reads bool) {
	var events uint32
	if reads {
		events |= unix.EPOLLIN
	}
	if w.isBehind() {
		events |= unix.EPOLLOUT
	}
	if events == 0 { // A hang-up is reported regardless. Level-triggered, it would keep the loop spinning.
		events = unix.EPOLLET
	}
	if events == w.events {
		return
	}
	op := unix.EPOLL_CTL_MOD
	if w.events == 0 {
		op = unix.EPOLL_CTL_ADD
	}
	if w.secure != nil && events&^w.events&unix.EPOLLIN != 0 {
		w.loop.reread(w)
	}
	w.events = events
	if unix.EpollCtl(w.loop.epoll, op, int(w.fd), &unix.EpollEvent{Events: events, Fd: w.fd}) != nil {
		w.fail()
		_ = unix.Shutdown(int(w.fd), unix.SHUT_RDWR) // The owner then reads the end.
		w.loop.reread(w)
	}
}

// hasHungUp reports whether the peer's end has arrived, also behind bytes that are not read yet.
func (w *wire) hasHungUp() bool {
	polls := []unix.PollFd{{Fd: w.fd, Events: unix.POLLRDHUP}}
	_, _ = unix.Poll(polls, 0) // It is interrupted only if there is no event.
	return polls[0].Revents != 0
}

// drop closes the socket. What has not been sent is lost.
func (w *wire) drop() {
	w.dropped = true
	if w.loop != nil {
		// A reload's child has a copy of the descriptor until its exec, which would keep the socket in epoll.
		_ = unix.EpollCtl(w.loop.epoll, unix.EPOLL_CTL_DEL, int(w.fd), nil)
		w.fail()
		w.loop.wires[w.fd] = nil
	}
	_ = unix.Close(int(w.fd)) // The descriptor is gone either way.
}
