package frontport

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core"
	"valkey/internal/sockets"
)

// socket is a TCP or Unix connection.
type socket interface {
	syscall.Conn
	halfCloser
}

// halfCloser is a connection whose sending side can be closed alone.
type halfCloser interface{ CloseWrite() error }

// end is one of the two sockets of a forwarded connection.
type end struct {
	fd       int32
	peer     *end
	via      *route
	isServer bool
	// isStandIn is set if the socket leads to relay.encrypt, which has the real client and counts it.
	isStandIn bool
	// hasBegun is set by its first bytes, and isAnonymous if it is then counted by port.countAnonymous.
	hasBegun, isAnonymous bool
	// waits reports, for a client, whether it waits out outages.
	waits func() bool
	// cameAt is when a client was connected to its server.
	cameAt time.Duration
	// readAt is when a request or reply was last read here, or reading has resumed. waited is the time from then to the
	// end of a client's input.
	readAt, waited time.Duration
	// unsent holds bytes read from peer that this socket has not accepted yet. peer is not read until unsent is empty.
	unsent []byte
	// ended stops reads from this socket: it is a client that has sent EOF, or writing to its peer has failed.
	ended bool
	// events is the mask registered with epoll. With 0 the socket is unregistered, or epoll would report a hang-up for
	// ever.
	events uint32
	// flow is used only for a server's socket.
	flow
	leaving
	withholding
}

// relay is an event loop that copies bytes between pairs of sockets: one read and one write for each batch, through a
// buffer that all pairs share. A goroutine for each direction would cost an extra read that fails with EAGAIN, and two
// buffers for each idle client.
//
// A client that closes its sending side still gets its replies. A server never half-closes, so its EOF closes the pair.
type relay struct {
	// poller is woken when there are new pairs, a route has ended, or a drain begins.
	poller
	handed chan *end
	port   *port
	drain  atomic.Pointer[drain]

	ends          map[int32]*end
	pendingResets []pendingReset
	// keptSockets counts those that have a socket. clientsPeak is the most clients that the port has had.
	keptSockets, clientsPeak int
	// filesMax is the process's limit on open files.
	filesMax int
	// now is when this turn began, and unservedSince is paths.Table.UnservedSince at the last round of the watcher.
	now, unservedSince time.Duration
	sweptAt            time.Time
	watcher            flowWatch
	buffer             [chunkBytes]byte
}

func newRelay(f *port) (*relay, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	return &relay{
		poller: p, handed: make(chan *end, handedMax), port: f, ends: map[int32]*end{}, watcher: flowWatch{port: f},
		filesMax: fileLimit(),
	}, nil
}

// forward hands the sockets of client and server to the relay. It always closes the net.Conn server, and closes client
// unless it returns an error. Any goroutine may call it.
func (r *relay) forward(client, server net.Conn, via *route) error {
	from, to := addressOf(client.RemoteAddr()).Addr(), addressOf(client.LocalAddr()).Addr()
	c := &end{via: via, cameAt: r.port.now()}
	c.waits = sync.OnceValue(func() bool { return r.port.options.Waiters.Include(from, to, r.port.machine.has) })
	if isUnix(client.LocalAddr()) && r.port.options.TLS != nil {
		return r.encrypt(client, server, c)
	}
	return r.adopt(client, server, c)
}

// adopt is forward for bytes that pass unchanged. c becomes the client's end.
func (r *relay) adopt(client, server net.Conn, c *end) error {
	s := &end{via: c.via, isServer: true}
	s.peer, c.peer = c, s
	var err error
	s.fd, err = duplicate(server)
	_ = server.Close()
	if err != nil { // Closing server is safe: the duplicate keeps the socket open.
		return err
	}
	if c.fd, err = duplicate(client); err != nil {
		_ = unix.Close(int(s.fd))
		return err
	}
	_ = client.Close()
	r.port.stats.relayed.Add(1)
	select {
	case r.handed <- c:
		r.wake()
	case <-c.via.ctx.Done():
		r.release(c)
	}
	return nil
}

// run copies bytes until ctx ends and wake is called.
func (r *relay) run(ctx context.Context) {
	var waiter sockets.Waiter
	var events [eventsMax]unix.EpollEvent
	var via *route // via identifies the primary to which all current clients are relayed.
	for {
		patience := r.dropDead()
		if d := r.drain.Load(); d != nil {
			patience = r.sweep(d)
		}
		ready := events[:waiter.Wait(r.epoll, events[:], patience)]
		r.now = r.port.now()
		// Wake-ups are handled first, so that nothing more is sent to a primary that has been replaced.
		if r.hasRung(ready) {
			via = r.review(via)
			if ctx.Err() != nil {
				return
			}
		}
		for _, event := range ready {
			if e := r.ends[event.Fd]; e != nil {
				r.serve(e)
			}
		}
	}
}

// review closes all relayed connections if via, their route to the primary, has ended. It also registers the
// connections that adopt has handed in. It returns the route of the connections that remain.
func (r *relay) review(via *route) *route {
	for {
		var client *end
		select {
		case client = <-r.handed:
		default:
		}
		// Only one route (primary address) is alive at a time. So if the new client's route is alive here, any other route
		// has already ended, and the next check closes the connections that used it.
		alive := client != nil && client.via.ctx.Err() == nil
		if via != nil && via.ctx.Err() != nil {
			r.dropAll()
			via = nil
		}
		switch {
		case client == nil:
			return via
		case alive:
			via = client.via
			r.clientsPeak = max(r.clientsPeak, int(r.port.stats.clients.Load()))
			r.ends[client.fd] = client
			r.ends[client.peer.fd] = client.peer
			r.watch(client)
		default:
			r.release(client)
		}
	}
}

// serve flushes pending output to e and forwards one read from it. A spurious call is harmless.
func (r *relay) serve(e *end) {
	open := len(e.unsent) == 0 || r.send(e, e.unsent)
	if open && e.readable() {
		switch n, errno := sockets.Read(e.fd, r.buffer[:]); {
		case errno == unix.EAGAIN || errno == unix.EINTR:
		case (errno != 0 || n == 0) && e.isServer, errno != 0 && !e.peer.awaitsAck:
			open = false
		case errno != 0 || n == 0: // Even after a reset, a closed socket would deliver its requests however late.
			e.ended, e.waited = true, r.now-e.readAt
			// An outage may end before the next look. A client that closes right after its reply needs no system call.
			open = !e.spokeLast && !e.peer.IsSuspect() || !r.isDead(e.peer)
			_ = unix.Shutdown(int(e.peer.fd), unix.SHUT_WR) // If the server has gone, the next read from it shows that.
		case !e.dismissed:
			data := r.buffer[:n]
			if !isTLSAlert(data) && !core.IsQuit(data) {
				e.readAt = r.now
			}
			if !e.hasBegun {
				r.begin(e, data)
			}
			e.spoke = true
			e.spokeLast, e.peer.spokeLast = true, false
			if e.isServer {
				r.port.prober.replied(r.now)
			}
			if e.isServer && r.port.follower.isMoving.Load() {
				data = e.withhold(data)
			}
			open = len(data) == 0 || r.send(e.peer, data)
		}
	}
	if open {
		r.watch(e)
	} else {
		r.drop(e)
	}
}

// begin is due for the first bytes from e.
func (r *relay) begin(e *end, first []byte) {
	e.hasBegun = true
	e.isAnonymous = !e.isServer && r.port.follower.isMoving.Load() && skipsLogin(first)
	if e.isAnonymous {
		r.port.countAnonymous(1)
	}
}

func (e *end) readable() bool { return !e.ended && len(e.peer.unsent) == 0 && e.withheld == nil }

// send writes data to a socket, and buffers what the socket does not accept. It returns false if the pair must be
// closed.
func (r *relay) send(to *end, data []byte) bool {
	to.awaitsAck = to.isServer
	n, errno := sockets.Write(to.fd, data)
	switch {
	case errno == unix.EAGAIN || errno == unix.EINTR:
		n = 0
	case errno != 0: // A server's last replies may still be on their way, so only a failed client ends the pair.
		to.unsent, to.peer.ended = nil, true
		return to.isServer
	}
	switch {
	case n == len(data):
		if to.unsent != nil {
			to.peer.readAt = r.now // The end of the input may have been unread all along.
		}
		to.unsent = nil
	case len(to.unsent) == 0:
		to.unsent = slices.Clone(data[n:])
	default:
		to.unsent = data[n:]
	}
	return true
}

// watch updates the epoll registration of both sockets of a pair. In a steady flow nothing changes, so it makes no
// system call.
func (r *relay) watch(one *end) {
	for _, e := range [...]*end{one, one.peer} {
		events, op := uint32(0), unix.EPOLL_CTL_MOD
		if e.readable() {
			events |= unix.EPOLLIN
		}
		if len(e.unsent) > 0 {
			events |= unix.EPOLLOUT
		}
		switch {
		case events == e.events:
			continue
		case e.events == 0:
			op = unix.EPOLL_CTL_ADD
		case events == 0:
			op = unix.EPOLL_CTL_DEL
		}
		e.events = events
		if unix.EpollCtl(r.epoll, op, int(e.fd), &unix.EpollEvent{Events: events, Fd: e.fd}) != nil {
			r.drop(e)
			return
		}
	}
}

// release closes the sockets of a pair, which also takes them out of epoll. A suspect one may wait as a pendingReset.
// Only a registered socket becomes suspect, so any goroutine may release a pair that is not registered yet.
func (r *relay) release(e *end) {
	for _, each := range [...]*end{e, e.peer} {
		if each.IsSuspect() {
			r.postponeReset(each)
		} else {
			_ = unix.Close(int(each.fd)) // The descriptor is gone either way.
		}
	}
	r.port.stats.relayed.Add(-1)
	if e.isAnonymous || e.peer.isAnonymous {
		r.port.countAnonymous(-1)
	}
	if !e.isStandIn && !e.peer.isStandIn {
		r.port.stats.clients.Add(-1)
	}
}

// drop closes a registered pair and removes it from r.ends.
func (r *relay) drop(e *end) {
	r.release(e)
	delete(r.ends, e.fd)
	delete(r.ends, e.peer.fd)
}

func (r *relay) dropAll() {
	for _, e := range r.ends {
		r.drop(e)
	}
	r.sendLastResets()
}

// close closes the relay's pairs and its poller. It must be called only after run and all callers of adopt have
// returned.
func (r *relay) close() {
	for r.dropAll(); len(r.handed) > 0; {
		r.release(<-r.handed)
	}
	r.closePoller()
}
