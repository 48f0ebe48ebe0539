package benchmark

import (
	"errors"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sys/unix"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
	"valkey/internal/sockets"
)

const (
	readBytes = 64 << 10
	eventsMax = 256
	// showEvery is the interval between updates of the progress line, and the longest that a loop blocks in epoll.
	showEvery = 250 * time.Millisecond
)

// conn is one benchmark connection, with the state of its current request, if any.
type conn struct {
	// index is the connection's position in loop.conns.
	index  int
	server *server
	socket *client.Socket
	// wire is the connection's copy of the encoded request, with its placeholders filled in.
	wire    []byte
	replies resp.Counter
	// pending is the number of replies still expected.
	pending int
	// sentAt is when the request was sent or, under --rps, is due. It counts from run.start.
	sentAt time.Duration
	// latency is the time from sentAt to the first reply bytes, or 0 until they arrive.
	latency time.Duration
	// blocked is set while part of the request is unsent because the socket's buffer is full.
	blocked bool
}

// loop is an event loop, which drives a share of the connections from one goroutine.
type loop struct {
	run   *run
	epfd  int
	conns []*conn
	// waiting holds the connections whose next request is delayed by --rps, earliest first.
	waiting []*conn
	// busy is the number of connections with a request in flight.
	busy      int
	numbers   *numbers
	events    []unix.EpollEvent
	buf       []byte
	latencies *hdrhistogram.Histogram
	rates     *hdrhistogram.Histogram
	// screen shows the progress line. Only the first loop has one.
	screen *screen
}

func newLoop(r *run, index int) (*loop, error) {
	epfd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	l := &loop{
		run: r, epfd: epfd, numbers: r.numbers(index), events: make([]unix.EpollEvent, eventsMax),
		buf: make([]byte, readBytes), latencies: newHistogram(latencyMax, r.set.precision),
	}
	if index == 0 {
		l.screen = newScreen(r)
		if r.pace != nil {
			l.rates = newHistogram(int64(max(r.set.rps*2, 2)), r.set.precision)
		}
	}
	return l, nil
}

// open connects to s and adds the connection to the loop.
func (l *loop) open(s *server) error {
	c := &conn{index: len(l.conns), server: s, wire: slices.Clone(l.run.request.wire)}
	l.conns = append(l.conns, c)
	return l.reopen(c)
}

func (l *loop) reopen(c *conn) (err error) {
	if c.socket, err = dial(l.run.set, c.server); err != nil {
		return err
	}
	l.run.clients.Add(1)
	return l.watch(c, unix.EPOLL_CTL_ADD, unix.EPOLLIN)
}

// watch sets the epoll events to wait for on c's socket. An event's Fd field carries c.index, not the descriptor.
func (l *loop) watch(c *conn, op int, events uint32) error {
	ev := unix.EpollEvent{Events: events, Fd: int32(c.index)}
	if err := unix.EpollCtl(l.epfd, op, int(c.socket.FD), &ev); err != nil {
		return err
	}
	return nil
}

func (l *loop) close() {
	for _, c := range l.conns {
		if c.socket != nil {
			c.socket.Close()
		}
	}
	_ = unix.Close(l.epfd)
}

func (l *loop) now() time.Duration { return time.Since(l.run.start) }

// serve sends requests until all are sent and answered, or the run's duration has elapsed.
func (l *loop) serve() (err error) {
	defer func() {
		if err != nil {
			l.run.failed.Store(true)
		}
	}()
	for _, c := range l.conns {
		if err := l.next(c, l.now()); err != nil {
			return err
		}
	}
	var waiter sockets.Waiter
	for l.busy+len(l.waiting) > 0 && !l.run.failed.Load() {
		n := waiter.Wait(l.epfd, l.events, l.patience())
		now := l.now()
		if l.run.end > 0 && now >= l.run.end {
			return nil
		}
		for i := range n {
			if err := l.event(&l.events[i]); err != nil {
				return err
			}
		}
		if err := l.resume(); err != nil {
			return err
		}
		if l.screen != nil {
			l.screen.show(l, now)
		}
	}
	return nil
}

// patience returns the epoll timeout: showEvery, or less if a delayed request is due sooner.
func (l *loop) patience() time.Duration {
	if len(l.waiting) == 0 {
		return showEvery
	}
	return min(showEvery, max(0, l.waiting[0].sentAt-l.now()))
}

// resume sends the requests that --rps has delayed and that are now due.
func (l *loop) resume() error {
	for len(l.waiting) > 0 {
		c, now := l.waiting[0], l.now()
		if c.sentAt > now {
			return nil
		}
		l.waiting = slices.Delete(l.waiting, 0, 1)
		if err := l.send(c, now); err != nil {
			return err
		}
	}
	return nil
}

// next sends c's next request, or schedules it under --rps. It does nothing if the run has no requests left.
func (l *loop) next(c *conn, now time.Duration) error {
	if !l.run.take(now) {
		return nil
	}
	if l.run.pace == nil {
		return l.send(c, now)
	}
	c.sentAt = l.run.pace.turn(now)
	l.waiting = append(l.waiting, c)
	return nil
}

func (l *loop) send(c *conn, now time.Duration) error {
	l.run.request.fill(c.wire, l.numbers, c.server.tags)
	c.pending = l.run.request.commands
	c.sentAt = now
	c.latency = 0
	l.busy++
	if err := c.socket.Write(c.wire); err != nil {
		return broken(err)
	}
	return l.updateInterest(c)
}

// updateInterest polls a socket for writability as long as it has unsent output.
func (l *loop) updateInterest(c *conn) error {
	if c.blocked == !c.socket.Sent() {
		return nil
	}
	c.blocked = !c.blocked
	events := uint32(unix.EPOLLIN)
	if c.blocked {
		events |= unix.EPOLLOUT
	}
	return l.watch(c, unix.EPOLL_CTL_MOD, events)
}

func (l *loop) event(ev *unix.EpollEvent) error {
	c := l.conns[ev.Fd]
	if ev.Events&unix.EPOLLOUT != 0 {
		if err := c.socket.Flush(); err != nil {
			return broken(err)
		}
		if err := l.updateInterest(c); err != nil {
			return err
		}
	}
	if ev.Events&^unix.EPOLLOUT == 0 {
		return nil
	}
	if c.latency == 0 {
		c.latency = max(l.now()-c.sentAt, 1)
	}
	for {
		n, err := c.socket.Read(l.buf)
		if err == client.ErrAgain || errors.Is(err, client.ErrAgain) { //nolint:errorlint // the first is quick
			return nil
		}
		if err != nil {
			return broken(err)
		}
		replies, err := c.replies.Count(l.buf[:n])
		if err != nil {
			return err
		}
		if c.replies.Refusal != "" {
			return l.refused(c)
		}
		if replies > 0 {
			l.count(c, replies)
		}
		if c.pending == 0 || !c.socket.Secure() && n < len(l.buf) {
			break
		}
	}
	if c.pending > 0 {
		return nil
	}
	l.busy--
	if l.run.set.reconnect {
		c.socket.Close()
		l.run.clients.Add(-1)
		if err := l.reopen(c); err != nil {
			return err
		}
	}
	return l.next(c, l.now())
}

func (l *loop) refused(c *conn) error {
	from := "server"
	if len(l.run.servers) > 1 {
		from += " " + c.server.target.Address()
	}
	return options.Sayf("Error from %s: %s", from, c.replies.Refusal)
}

// count records the latency of replies that one read has returned; they all get c.latency. Requests sent during the
// warm-up are not recorded.
func (l *loop) count(c *conn, replies int) {
	c.pending -= replies
	if c.sentAt < l.run.warmup {
		return
	}
	micros := min(c.latency.Microseconds(), latencyMax)
	_ = l.latencies.RecordValues(micros, int64(replies)) // Recording cannot fail: micros is within the histogram's range.
	l.run.finished.Add(int64(replies))
	l.run.micros.Add(micros * int64(replies))
}

func broken(err error) error { return options.Message("Error: " + client.Explain(err)) }
