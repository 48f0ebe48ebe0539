package netloop

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// handshaker runs many TLS handshakes in one goroutine outside the loops, because a handshake computes for milliseconds
// and would stall a loop. Each handshake is a coroutine that is resumed when its socket is ready. A connection
// therefore costs no scheduled goroutine, no second descriptor and no wake-up of another thread, all of which would
// lower the connection rate on a machine with few cores.
type handshaker struct {
	server *Server
	epfd   int
	waiter sockets.Waiter
	inbox  inbox
	events []unix.EpollEvent
	// running holds the handshakes in progress, by descriptor.
	running map[int32]*handshake
	sweepAt time.Time
}

// handshake is the state of one connection's TLS handshake.
type handshake struct {
	conn  *Conn
	until time.Time
	cfg   *tls.Config
	// resume runs the handshake until it must wait for the socket, and returns the epoll events to wait for. It is nil
	// until the first bytes arrive, so that a silent connection costs almost nothing.
	resume func() (events uint32, more bool)
	cancel func()
	// events are the epoll events that the handshake waits for.
	events uint32
	err    error
}

var (
	errShakeSlow    = errors.New("the TLS handshake took too long")
	errShakeStopped = errors.New("the server is shutting down")
	errShakeMany    = errors.New("too many concurrent handshakes")
	errShakeConfig  = errors.New("TLS is not configured")
)

// ErrFull is passed to Config.Refused when a connection is turned away because of the connection limit.
var ErrFull = errors.New("maxclients is reached")

func newShaker(s *Server) (*handshaker, error) {
	epfd, eventfd, err := newPoller()
	if err != nil {
		return nil, err
	}
	return &handshaker{
		server: s, epfd: epfd, inbox: inbox{eventfd: eventfd}, events: make([]unix.EpollEvent, eventsMax),
		running: make(map[int32]*handshake),
	}, nil
}

// serve runs until the server stops, then ends every handshake.
func (k *handshaker) serve() {
	for !k.server.stopping.Load() {
		n := k.wait()
		now := time.Now()
		for _, c := range k.inbox.takeFresh() {
			k.take(c, now)
		}
		for i := range n {
			ev := &k.events[i]
			if eventKind(ev.Pad) == wakeEvent {
				var count [8]byte
				_, _ = unix.Read(int(ev.Fd), count[:]) // only to reset the eventfd
			} else if h := k.running[ev.Fd]; h != nil {
				k.step(h)
			}
		}
		k.sweep(now)
	}
	k.end()
}

// wait blocks in epoll, and returns the number of events.
func (k *handshaker) wait() int {
	timeout := time.Hour // Without a handshake, only a wake-up brings work.
	if len(k.running) > 0 {
		timeout = sweepEvery
	}
	k.inbox.waiting.Store(true)
	defer k.inbox.waiting.Store(false)
	if k.inbox.full.Load() || k.server.stopping.Load() {
		timeout = 0
	}
	return k.waiter.Wait(k.epfd, k.events, timeout)
}

// take registers a new connection, and watches its socket for the first bytes.
func (k *handshaker) take(c *Conn, now time.Time) {
	h := &handshake{
		conn: c, until: now.Add(k.server.handshakeMax), cfg: k.server.tls.Load(), events: unix.EPOLLIN,
	}
	k.running[c.fd] = h
	if h.cfg == nil {
		k.finish(h, errShakeConfig)
	} else if err := epollAdd(k.epfd, int(c.fd), h.events, connEvent); err != nil {
		k.finish(h, fmt.Errorf("watch handshake: %w", err))
	}
}

// step runs a handshake until it finishes or must wait for its socket.
func (k *handshaker) step(h *handshake) {
	if h.resume == nil {
		h.begin()
	}
	events, more := h.resume()
	if !more {
		k.finish(h, h.err)
		return
	}
	if events == h.events {
		return
	}
	h.events = events
	ev := unix.EpollEvent{Events: events, Fd: h.conn.fd, Pad: int32(connEvent)}
	if err := unix.EpollCtl(k.epfd, unix.EPOLL_CTL_MOD, int(h.conn.fd), &ev); err != nil {
		k.finish(h, fmt.Errorf("watch handshake: %w", err))
	}
}

// begin creates the coroutine that runs the handshake.
func (h *handshake) begin() {
	t := &secure{fd: h.conn.fd, config: h.cfg}
	t.conn = tls.Server(t, h.cfg)
	h.resume, h.cancel = iter.Pull(func(yield func(uint32) bool) {
		t.await = yield
		err := t.conn.Handshake()
		t.await = nil
		if err != nil {
			h.err = fmt.Errorf("TLS handshake: %w", err)
			return
		}
		h.conn.tls = t
	})
}

// finish ends a handshake. It passes the connection to its loop, or closes it if err is not nil.
func (k *handshaker) finish(h *handshake, err error) {
	delete(k.running, h.conn.fd)
	if h.cancel != nil {
		h.cancel() // a no-op if the coroutine has ended
	}
	_ = unix.EpollCtl(k.epfd, unix.EPOLL_CTL_DEL, int(h.conn.fd), nil) // it may not have been watched
	if err != nil {
		k.server.refuse(h.conn, err)
		return
	}
	k.server.handshakes.Add(-1)
	k.server.secured.Add(1)
	h.conn.loop.inbox.adopt(h.conn)
}

// sweep aborts the handshakes that have timed out.
func (k *handshaker) sweep(now time.Time) {
	if now.Before(k.sweepAt) {
		return
	}
	k.sweepAt = now.Add(sweepEvery)
	for _, h := range k.running {
		if !now.Before(h.until) {
			k.finish(h, errShakeSlow)
		}
	}
}

func (k *handshaker) end() {
	for _, h := range k.running {
		k.finish(h, errShakeStopped)
	}
	for _, c := range k.inbox.shut() {
		k.server.refuse(c, errShakeStopped)
	}
	_ = unix.Close(k.inbox.eventfd)
	_ = unix.Close(k.epfd)
}

// readSocket is Read during the handshake.
func (s *secure) readSocket(p []byte) (int, error) {
	for len(p) > 0 {
		n, errno := sockets.Read(s.fd, p)
		switch {
		case errno == unix.EAGAIN:
			if !s.await(unix.EPOLLIN) {
				return 0, errShakeStopped
			}
		case errno == unix.EINTR:
		case errno != 0:
			return 0, os.NewSyscallError("read", errno)
		case n == 0:
			return 0, io.EOF
		default:
			return n, nil
		}
	}
	return 0, nil
}

// writeSocket is Write during the handshake.
func (s *secure) writeSocket(p []byte) (done int, err error) {
	for done < len(p) {
		n, errno := sockets.Write(s.fd, p[done:])
		switch {
		case errno == unix.EAGAIN:
			if !s.await(unix.EPOLLOUT) {
				return done, errShakeStopped
			}
		case errno == unix.EINTR:
		case errno != 0:
			return done, os.NewSyscallError("write", errno)
		default:
			done += n
		}
	}
	return done, nil
}
