package netloop

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/bytequeue"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/internal/sockets"
)

// Loop serves a part of the connections in one goroutine.
type Loop struct {
	// Index is the loop's number, from 0.
	Index int
	// State is the handler's, for what it keeps per loop.
	State any

	server *Server
	epfd   int
	waiter sockets.Waiter
	parker *parker // nil if the system has refused one
	inbox  inbox
	events []unix.EpollEvent
	conns  []*Conn          // by descriptor
	heirs  map[*Conn]func() // See Conn.bequeath.

	// The round that is being collected.
	round      Round
	shared     []byte // connections read into it, one behind the other
	sharedUsed int
	argv       [][]byte
	argvUsedAt uint32 // the sweep after which it last had more than argvKept
	commands   []Command
	roundMax   int // commands from which the round is executed at once
	touched    []touch
	notified   []*Conn
	late       []*Conn // notified during Run
	pulled     []*Conn // whose source may have more
	growing    []*Conn // have got a larger query buffer before Run
	grown      []*Conn // have got one since

	flushes   []*Conn // have something to write at the end of the round
	changed   []*Conn // have a plan that is yet to be followed
	backlog   []*Conn // have unexecuted bytes that need no read
	parsing   []*Conn // the backlog that is being worked off
	rereads   []*Conn // may have something that no event tells of
	rereading []*Conn // those that are being read
	sealed    []byte  // TLS connections receive into it, each for the time of one read
	sealing   []byte  // They borrow this empty buffer for the records that they send.
	waste     []byte  // Connections that are closing read into it.
	iov       []unix.Iovec

	links     []*link        // These are open, or still have streams.
	dueLinks  []*link        // These have something to write at the end of the round.
	linkInput []byte         // Links receive into it, each for the time of one read.
	blocks    bytequeue.Pool // Streams keep the input in them that they cannot read yet.

	nextLinkWarning time.Duration

	spares     [][]byte // reply buffers for reuse
	done       []func() // end the use of shared chunks that were sent
	spareBytes int

	buffered  []*Conn // have a query buffer
	sweeps    uint32
	sweepPos  int
	started   time.Time // the loop's times count from here: the monotonic clock alone is cheaper to read
	nextSweep time.Duration
	nextTick  time.Duration // loop 0
	now       time.Duration // of the last look at the clock
	wokeMs    uint32        // when the present turn began; it wraps around
	pacer     pacer
	turns     [2]int // that had something to do: since the last sweep, and between the two before
	ready     int    // connections that the last turn had something to read from

	turnBegan atomic.Int64 // a time of the loop, or 0 while it waits

	// See merge.go.
	spent       atomic.Int64  // All turns so far have taken this many nanoseconds.
	parted      chan struct{} // Loop 0 sends one value here to give a merged loop back.
	ended       chan struct{} // It is closed after the last turn that the loop's goroutine runs.
	hasEvents   bool          // Loop 0 has found the merged loop's epoll ready.
	keepsThread bool          // The system has refused to merge the loop.

	tid        atomic.Int64 // of the thread on which the loop has last found itself; 0 until it has looked
	nextFollow time.Duration

	tally  tally
	totals totals
	// receivedBefore has tally.received from the beginnings of this turn and of the one before it.
	receivedBefore [2]uint64
}

// tally counts in the loop's goroutine, totals is its copy for others.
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
		// Room that is not used is not resident, where growing step by step would leave garbage that is.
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

// turn serves the first n of the loop's events: it collects, executes, and looks at the clock.
func (l *Loop) turn(n int) {
	woke := time.Since(l.started)
	l.wokeMs = uint32(woke.Milliseconds())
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
	l.pacer.end(now, now-woke)
	l.spent.Add(int64(now - woke))
	if l.Index == 0 && (now >= l.nextTick || l.server.tickNow.Load()) {
		l.server.tickNow.Store(false)
		began := clock.Read() // before l.now, so that the wait does not end early
		l.now = time.Since(l.started)
		l.nextTick = l.now + began.Until(l.server.handler.Tick(), waitMax)
	}
	if now >= l.nextSweep {
		l.sweep()
		l.sweepLinks()
		l.turns = [2]int{0, l.turns[0]}
		l.server.retryAccept(l)
		l.nextSweep = now + sweepEvery
	}
	l.turnBegan.Store(0)
}

// wait returns the number of events. It does not wait when there is work that no event will announce.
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

// maySleep reports whether an event will announce the loop's next work. It tells the inbox to send one.
func (l *Loop) maySleep() bool {
	if l.hasWork() {
		return false
	}
	l.inbox.waiting.Store(true)
	return !l.inbox.full.Load() && !l.server.stopping.Load()
}

// poll waits in the way that costs least under the present load.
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
		l.pacer.wait(l.ready)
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
		if c := l.conns[ev.Fd]; c != nil { // or else it was closed earlier in this turn
			l.serveEvents(c, ev.Events)
		}
	}
}

// serveEvents writes to and reads from a connection, as far as epoll has found it ready.
func (l *Loop) serveEvents(c *Conn, events uint32) {
	if events&(unix.EPOLLHUP|unix.EPOLLERR) != 0 && c.flow.Writes() {
		l.losePeer(c)
	}
	if events&unix.EPOLLOUT != 0 {
		l.flush(c)
	}
	l.pacer.serve(c)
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

// reject says why a connection is turned away, as far as the empty socket takes it.
func (l *Loop) reject(c *Conn, why []byte) {
	if len(why) == 0 {
		return
	}
	if c.tls == nil {
		_, _ = sockets.Write(c.fd, why)
		return
	}
	_, _ = c.tls.conn.Write(why) // to a buffer
	c.tls.bye(c.fd)
}

// drop closes c's socket and tells the handler. Lists that c may stand in pass over closed connections.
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

// closeSocket closes the socket of a connection that has just been dropped, or leaves it to its heir.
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
		_ = unix.Close(int(c.fd)) // epoll forgets it by itself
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

// end closes everything. What replies the sockets take at once still goes out.
func (l *Loop) end() {
	for _, c := range l.conns {
		if c != nil {
			l.flush(c)
			l.drop(c)
		}
	}
	for _, k := range l.links { // A front port is told of the end of no single stream, so it keeps their sessions.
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
