package netloop

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/bytequeue"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/internal/sockets"
	"valkey/protocol/mux"
)

// Loop is an event loop: one goroutine that serves a subset of the connections.
type Loop struct {
	// Index is the loop's number, from 0.
	Index int
	// State is for the handler's per-loop data.
	State any

	server *Server
	epfd   int
	waiter sockets.Waiter
	// parker lets the loop wait in the Go runtime's poller. It is nil if its timer could not be created.
	parker *parker
	inbox  inbox
	events []unix.EpollEvent
	conns  []*Conn // indexed by descriptor
	// heirs has, for a closing connection, the function that takes over its socket; see Conn.bequeath.
	heirs map[*Conn]func()

	// The state of the round (batch of requests) that is being collected.
	round      Round
	shared     []byte // the read buffer of all connections, filled one after another
	sharedUsed int
	argv       [][]byte
	// argvUsedAt is the value of l.sweeps when a batch of requests last used more than argvKept slots of argv.
	argvUsedAt uint32
	commands   []Command
	// roundMax is the number of commands at which the batch being collected is executed at once.
	roundMax int
	touched  []touch
	notified []*Conn
	late     []*Conn // connections notified during Run
	// pulled lists the connections whose Source may have more output to send.
	pulled []*Conn
	// growing lists the connections whose query buffers grew before the current Handler.Run.
	growing []*Conn
	// grown lists the connections whose query buffers have grown since the current Handler.Run began.
	grown []*Conn

	flushes []*Conn // connections with output to write at the end of the round
	// changed lists the connections whose state has changed, so that Loop.follow must decide their next step.
	changed []*Conn
	backlog []*Conn // connections with buffered requests that can run without a read
	// parsing is the previous l.backlog, while its connections are being parsed.
	parsing   []*Conn
	rereads   []*Conn // connections with input in their TLS layer or stream, unseen by epoll
	rereading []*Conn // the previous rereads, while they are being read
	sealed    []byte  // scratch buffer for the ciphertext of one TLS read
	sealing   []byte  // empty buffer that TLS connections borrow for outgoing records
	waste     []byte  // scratch buffer for the discarded input of closing connections
	iov       []unix.Iovec

	// links lists the multiplexed sockets from front ports that are open or still carry connections.
	links []*link
	// cutOffLinks is this loop's part of Server.cutOffLinks.
	cutOffLinks int
	// migrated holds the streams that have left the link that opened them.
	migrated map[mux.Home]*stream
	// dueLinks lists the multiplexed sockets with output to write at the end of the current batch.
	dueLinks []*link
	// linkInput is the scratch buffer for one read from a multiplexed socket.
	linkInput []byte
	// blocks has the memory for input that multiplexed connections cannot read yet.
	blocks bytequeue.Pool

	nextLinkWarning time.Duration

	spares [][]byte // reply buffers for reuse
	// done has the callbacks to run at the end of this loop iteration, mostly to release shared output buffers.
	done       []func()
	spareBytes int

	buffered  []*Conn // connections that have a query buffer
	sweeps    uint32
	sweepPos  int
	started   time.Time // origin of the loop's times; time.Since reads only the monotonic clock, which is cheaper
	nextSweep time.Duration
	// nextTick is when Handler.Tick is due. Only loop 0 uses it.
	nextTick time.Duration
	now      time.Duration // time of the last clock reading
	pacer    sockets.Pacer
	// turns counts the non-idle loop iterations in the current and in the previous period of sweepEvery.
	turns [2]int
	ready int // number of events in the last turn

	// turnBegan is the loop time at which the current loop iteration began, or 0 between iterations.
	turnBegan atomic.Int64

	// The state for merging into loop 0; see merge.go.

	// spent is the total duration of all loop iterations so far, in nanoseconds.
	spent atomic.Int64
	// parted gets one value when loop 0 stops running this loop, whose own goroutine then resumes.
	parted chan struct{}
	ended  chan struct{} // closed after the last turn that the loop's goroutine runs
	// hasEvents says that loop 0, which runs this loop under a light load (see merge.go), has found this loop's epoll
	// ready.
	hasEvents bool
	// keepsThread says that handing this loop to loop 0's goroutine has failed, and is not tried again.
	keepsThread bool

	tid        atomic.Int64 // ID of the thread on which the loop last ran; 0 before the first check
	nextFollow time.Duration

	tally  tally
	totals totals
	// receivedBefore holds tally.received as of the start of this loop iteration and of the previous one.
	receivedBefore [2]uint64
}

// tally holds a loop's I/O counters, for its goroutine only. totals is the copy published for other goroutines.
type tally struct{ received, written, reads, writes, polls uint64 }

type totals struct{ received, written, reads, writes, polls atomic.Uint64 }

func newLoop(s *Server, index int) (*Loop, error) {
	epfd, eventfd, err := newPoller()
	if err != nil {
		return nil, err
	}
	l := &Loop{
		Index:   index,
		server:  s,
		started: s.started,
		parted:  make(chan struct{}, 1),
		ended:   make(chan struct{}),
		epfd:    epfd,
		inbox:   inbox{eventfd: eventfd},
		events:  make([]unix.EpollEvent, eventsMax),
		shared:  make([]byte, sharedBytes),
		// Unused capacity is not resident, whereas growing step by step would leave resident garbage.
		commands: make([]Command, 0, commandsMax+commandsPerConnMax),
		argv:     make([][]byte, 0, 4*commandsPerConnMax),
		roundMax: commandsMax,
		iov:      make([]unix.Iovec, 0, chunksPerWrite),
	}
	if l.parker, err = newParker(epfd, eventfd, l.events); err != nil {
		s.warn("the loop waits in a system call, which costs more while it is idle", err)
	}
	return l, nil
}

// serve runs until the server stops, then closes every connection.
func (l *Loop) serve() {
	for !l.server.stopping.Load() {
		l.turn(l.wait())
		l.followThread()
		if l.Index == 0 {
			l.tendMerged()
		} else {
			l.merge()
		}
	}
	close(l.ended)
	l.end()
}

// turn is one iteration of the loop. It handles the first n entries of l.events, executes the requests, and runs the
// periodic work that is due.
func (l *Loop) turn(n int) {
	woke := time.Since(l.started)
	l.turnBegan.Store(int64(woke))
	l.receivedBefore = [2]uint64{l.tally.received, l.receivedBefore[0]}
	for _, c := range l.inbox.takeFresh() {
		l.open(c)
	}
	l.parseBacklog()
	l.reread()
	for i := range n {
		l.dispatch(&l.events[i])
	}
	l.run()
	l.endShared()
	l.publish()

	now := time.Since(l.started)
	l.now = now
	l.ready = n
	l.pacer.End(now, now-woke)
	l.spent.Add(int64(now - woke))
	if l.Index == 0 && (now >= l.nextTick || l.server.tickNow.Load()) {
		l.server.tickNow.Store(false)
		began := clock.Read() // Read before l.now, so that the next tick is never early.
		l.now = time.Since(l.started)
		l.nextTick = l.now + began.Until(l.server.handler.Tick(), waitMax)
	}
	if now >= l.nextSweep {
		l.sweep()
		l.sweepLinks()
		l.countCutOffLinks()
		l.turns = [2]int{0, l.turns[0]}
		l.server.retryAccept(l)
		l.nextSweep = now + sweepEvery
	}
	l.turnBegan.Store(0)
}

// wait waits for events and returns their number. It does not block if the loop has pending work that no event would
// announce.
func (l *Loop) wait() int {
	timeout := waitMax
	if l.Index == 0 {
		timeout = min(timeout, max(0, l.nextTick-l.now))
	}
	if timeout > 0 && (!l.maySleep() || l.Index == 0 && !l.server.merger.maySleep()) {
		timeout = 0
	}
	defer l.inbox.waiting.Store(false)
	n := l.poll(timeout)
	if n > 0 || timeout == 0 {
		l.countPoll()
	}
	return n
}

func (l *Loop) countPoll() {
	l.turns[0]++
	l.tally.polls++
}

// hasWork reports whether the last turn has left something for the next.
func (l *Loop) hasWork() bool {
	return len(l.backlog) > 0 || len(l.changed) > 0 || len(l.flushes) > 0 || len(l.grown) > 0 || len(l.rereads) > 0 ||
		len(l.dueLinks) > 0
}

// maySleep reports whether the loop has no pending work, and so may block. It sets inbox.waiting, so that new work
// wakes the loop.
func (l *Loop) maySleep() bool {
	if l.hasWork() {
		return false
	}
	l.inbox.waiting.Store(true)
	return !l.inbox.full.Load() && !l.server.stopping.Load()
}

// poll waits for events in the way that costs least under the current load: in the Go runtime's poller if the loop is
// mostly idle, or else directly in a system call.
func (l *Loop) poll(timeout time.Duration) int {
	idle := l.server.park || max(l.turns[0], l.turns[1]) <= idleTurns
	if idle && l.parker != nil && l.parker.enter() {
		if l.server.park && timeout > 0 {
			timeout = parkMax
		}
		return l.parker.wait(timeout)
	}
	l.parker.leave()
	if timeout > 0 {
		l.pacer.Wait(l.ready)
	}
	return l.waiter.Wait(l.epfd, l.events, timeout)
}

func (l *Loop) dispatch(ev *unix.EpollEvent) {
	switch eventKind(ev.Pad) {
	case wakeEvent:
		sockets.Drain(uintptr(ev.Fd))
	case timerEvent:
	case mergedEvent:
		l.server.Loops()[ev.Fd].hasEvents = true
	case listenerEvent:
		l.server.accept(l, int(ev.Fd))
	case connEvent:
		if c := l.conns[ev.Fd]; c != nil { // nil if it was closed earlier in this turn
			l.serveEvents(c, ev.Events)
		}
	}
}

// serveEvents handles the epoll events of one connection.
func (l *Loop) serveEvents(c *Conn, events uint32) {
	if events&(unix.EPOLLHUP|unix.EPOLLERR) != 0 && c.flow.Writes() {
		l.losePeer(c)
	}
	if events&unix.EPOLLOUT != 0 {
		l.flush(c)
	}
	l.pacer.Serve(&c.servedIn)
	if events&unix.EPOLLIN != 0 {
		l.readable(c)
	}
}

// open begins to serve a connection that was accepted.
func (l *Loop) open(c *Conn) {
	fd := int(c.fd)
	if k := c.link(); k != nil {
		k.emptySince = time.Since(l.started)
		l.links = append(l.links, k)
	} else if reject := l.server.handler.Open(c); reject != nil {
		l.reject(c, reject)
		c.flow.Close()
		_ = unix.Close(fd)
		return
	}
	if fd >= len(l.conns) {
		l.conns = append(l.conns, make([]*Conn, max(fd+1-len(l.conns), len(l.conns)))...)
	}
	l.conns[fd] = c
	l.server.open.Add(1)
	c.events = unix.EPOLLIN
	c.activeAt = l.sweeps
	if err := epollAdd(l.epfd, fd, c.events, connEvent); err != nil {
		l.server.warn("accepted connection cannot be watched", err)
		l.drop(c)
		return
	}
	if c.tls != nil {
		l.queueReread(c) // requests may have come with the end of the handshake
	}
}

// reject writes why to a connection that is being turned away. It makes a single attempt, without waiting for the
// socket.
func (l *Loop) reject(c *Conn, why []byte) {
	if len(why) == 0 {
		return
	}
	if c.tls == nil {
		_, _ = sockets.Write(c.fd, why)
		return
	}
	_, _ = c.tls.conn.Write(why) // cannot fail: it only appends to a buffer
	c.tls.bye(c.fd)
}

// drop closes c's socket and tells the handler. c may remain in the loop's work lists, which skip closed connections.
func (l *Loop) drop(c *Conn) {
	if c.flow.Closed() {
		return
	}
	invariant.Check(!c.flow.InRound(), "netloop: a connection is closed while its commands wait to be run")
	writes, killed := c.flow.Writes(), c.flow.Killed()
	c.flow.Close()
	if t := c.hold(); t != nil {
		t.letGo() // No other loop uses the descriptor from here on.
	}
	if c.stream != nil {
		l.closeStream(c.stream, killed)
	} else {
		l.closeSocket(c, writes, killed)
	}
	l.resize(c, 0)
	c.out.drop(l.recycle)
	c.publishUnsent()
	if k := c.link(); k != nil {
		l.endLink(k)
	} else {
		l.server.handler.Closed(c)
	}
}

// closeSocket closes the socket of a connection that has just been dropped, or passes it to the callback set by
// Conn.bequeath.
func (l *Loop) closeSocket(c *Conn, writes, killed bool) {
	l.conns[c.fd] = nil
	l.server.open.Add(-1)
	heir := l.heirs[c]
	delete(l.heirs, c)
	switch {
	case heir != nil && writes:
		heir()
	case c.tls != nil && (writes || killed):
		c.tls.bye(c.fd)
		fallthrough
	default:
		_ = unix.Close(int(c.fd)) // Closing also removes it from epoll.
	}
	if c.tls != nil {
		l.countSecure(c.tls, 0)
	}
}

// publish lets other goroutines see the loop's counters.
func (l *Loop) publish() {
	if t := &l.tally; t.reads != l.totals.reads.Load() || t.writes != l.totals.writes.Load() {
		l.totals.received.Store(t.received)
		l.totals.written.Store(t.written)
		l.totals.reads.Store(t.reads)
		l.totals.writes.Store(t.writes)
		l.totals.polls.Store(t.polls)
	}
}

// end closes all connections and the loop's descriptors. Pending replies are written as far as that needs no waiting.
func (l *Loop) end() {
	for _, c := range l.conns {
		if c != nil {
			l.flush(c)
			l.drop(c)
		}
	}
	// The multiplexed sockets (links) are closed first. A front port then sees no single connection on them end, and so
	// keeps the clients' sessions.
	for _, k := range l.links {
		for _, s := range k.streams {
			l.drop(s.conn)
		}
	}
	l.inbox.closeFresh()
	l.publish()
	_ = unix.Close(l.inbox.eventfd)
	l.parker.close()
	_ = unix.Close(l.epfd)
}
