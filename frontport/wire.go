package frontport

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core"
	"valkey/internal/bytequeue"
	"valkey/internal/sockets"
)

// wire is a non-blocking socket owned by a loop, with or without TLS. It holds no buffer while idle. It
// implements the sockets of package core.
type wire struct {
	loop  *loop
	owner core.Owner
	// secure is nil without TLS.
	secure *secure
	unsent bytequeue.Queue
	fd     int32
	// events is the mask registered with epoll. It is 0 until the wire is registered.
	events   uint32
	servedIn sockets.PaceMark

	// failed means that nothing more can be written. Input that has already arrived can still be read.
	failed bool
	// ending means that the sending side is shut down once unsent is empty.
	ending bool
	// again is set while the wire is in loop.rereads, because it may have input that epoll will not report.
	again   bool
	dropped bool
}

// newWire takes over the socket of conn, which is a plain connection or comes from secured. On success it closes
// conn, and the wire keeps a duplicate of the descriptor. Any goroutine may call it.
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

// Read returns up to limit bytes of input, which are valid until the loop's next read. It returns no bytes and no error
// if there is no input yet.
func (w *wire) Read(limit int) ([]byte, error) {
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
	w.sendRecords() // Reading may have made TLS write a response, such as an alert.
	switch {
	case errors.Is(err, unix.EAGAIN):
	case total == 0:
		return nil, err
	default: // TLS may have buffered more bytes or an error, which epoll will not report.
		w.loop.reread(w)
	}
	return room[:total], nil
}

// Write sends b, encrypted if the wire uses TLS, and buffers what the socket does not accept.
func (w *wire) Write(b []byte) {
	if w.secure == nil {
		w.send(b)
		return
	}
	s, l := w.secure, w.loop
	s.records = l.records
	if _, err := s.tls.Write(b); err != nil {
		w.Fail()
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

// offer writes b to the socket once, and returns how many bytes the socket accepted.
func (w *wire) offer(b []byte) int {
	if w.failed {
		return 0
	}
	n, errno := sockets.Write(w.fd, b)
	if errno == 0 {
		return n
	}
	if errno != unix.EAGAIN && errno != unix.EINTR {
		w.Fail()
	}
	return 0
}

// flush writes buffered output. It stops after about core.ReadMax bytes, so that other wires get their turn.
func (w *wire) flush() {
	for sent := 0; w.isBehind() && sent < core.ReadMax; {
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
		_ = unix.Shutdown(int(w.fd), unix.SHUT_WR) // The next read shows any failure.
	}
}

// isBehind reports whether the wire has buffered output that the socket has not accepted yet.
func (w *wire) isBehind() bool { return w.unsent.Unread() > 0 }

func (w *wire) Fail() {
	w.failed = true
	w.unsent.Clear(&w.loop.blocks)
}

// EndOutput shuts down the sending side, once all buffered output has been sent.
func (w *wire) EndOutput() {
	if w.ending {
		return
	}
	w.ending = true
	if w.secure != nil && w.secure.tls.CloseWrite() == nil {
		w.sendRecords()
	}
	w.flush()
}

// Watch updates the wire's epoll registration: for input if reads is set, and for output while any is buffered. In a
// steady flow nothing changes, so it makes no system call.
func (w *wire) Watch(reads bool) {
	var events uint32
	if reads {
		events |= unix.EPOLLIN
	}
	if w.isBehind() {
		events |= unix.EPOLLOUT
	}
	if events == 0 { // epoll always reports a hang-up. Level-triggered, that would keep the loop spinning.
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
		w.Fail()
		_ = unix.Shutdown(int(w.fd), unix.SHUT_RDWR) // The owner's next read then returns EOF.
		w.loop.reread(w)
	}
}

// Close closes the socket and discards any buffered output.
func (w *wire) Close() {
	w.dropped = true
	if w.loop != nil {
		// Closing alone may leave the socket in epoll: a child forked for a reload holds a copy of the descriptor until its
		// exec.
		_ = unix.EpollCtl(w.loop.epoll, unix.EPOLL_CTL_DEL, int(w.fd), nil)
		w.Fail()
		w.loop.wires[w.fd] = nil
	}
	_ = unix.Close(int(w.fd)) // The descriptor is gone either way.
}

func (w *wire) Unsent() int              { return w.unsent.Unread() }
func (w *wire) HasFailed() bool          { return w.failed }
func (w *wire) HasHungUp() bool          { return hasHungUp(w.fd) }
func (w *wire) WidenWindow()             { widenWindow(w.fd) }
func (w *wire) RoundTrip() time.Duration { return sockets.RoundTrip(w.fd) }
func (w *wire) SendRate() uint64         { return sockets.SendRate(w.fd) }
func (w *wire) LimitUnsent(bytes int)    { sockets.LimitUnsent(w.fd, bytes) }
func (w *wire) HasRepeated() bool        { return sockets.HasRepeated(w.fd) }
func (w *wire) CannotSend() bool         { return sockets.CannotSend(w.fd) }
func (w *wire) DiscardOnClose()          { sockets.DiscardOnClose(w.fd) }

func (w *wire) Unacknowledged() (time.Duration, bool) { return sockets.Unacknowledged(w.fd) }

// clientWire is a wire that counts for Options.MaxClients.
type clientWire struct{ *wire }

func (c clientWire) Close() {
	if c.secure != nil {
		c.EndOutput()
	}
	c.wire.Close()
	c.loop.dispatcher.port.stats.clients.Add(-1)
}
