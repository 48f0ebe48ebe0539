package frontport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core"
	"valkey/internal/bytequeue"
	"valkey/internal/sockets"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// loop is an event loop that owns a share of the kept sessions, and the links that carry them. Each turn (iteration)
// reads the ready sockets, and then writes to each link once. Other goroutines may call only post and wake.
type loop struct {
	poller
	dispatcher *dispatcher
	index      int
	jobs       chan func()

	pool  *core.Pool
	route *route
	// config is the TLS configuration with which the pool's open links were made, or nil.
	config *tls.Config
	// shardPorts is what the pool was last told of a cluster's ports, or nil.
	shardPorts *mux.ShardPorts
	// started is the origin of the pool's times.
	started time.Time

	// wires holds the loop's sockets, indexed by file descriptor.
	wires []*wire
	// rereads lists the sockets that may have input that epoll will not report, such as bytes buffered by TLS.
	rereads   []*wire
	acceptors []*acceptor
	ownLinks  ownLinks
	// watchWait is the time until ownLinks needs another turn.
	watchWait time.Duration

	pacer sockets.Pacer
	// served counts the events of clients in this turn.
	served int

	blocks bytequeue.Pool
	// input is the read buffer that all of the loop's wires share. It is mapped outside the Go heap: the collector would
	// allow as much garbage again for the buffers of a cluster's many loops, although idle ones hardly touch theirs.
	input []byte
	// records is the scratch buffer for encrypted TLS output.
	records []byte
}

func newLoop(d *dispatcher, index int) (*loop, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	input, err := unix.Mmap(-1, 0, core.LinkReadMax, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		p.closePoller()
		return nil, fmt.Errorf("map a read buffer: %w", err)
	}
	l := &loop{
		poller: p, dispatcher: d, index: index, jobs: make(chan func(), handedMax),
		input: input, started: d.port.started,
		ownLinks: ownLinks{watcher: flowWatch{port: d.port}, byWire: map[*wire]*ownLink{}},
	}
	l.pool = core.NewPool(&poolShell{loop: l}, d.port.options.Name)
	l.pool.Waiters = d.port.options.Waiters
	l.pool.MaxLinks = cmp.Or(d.port.options.MaxLinks, l.pool.MaxLinks)
	if c := d.port.cluster; c != nil {
		l.pool.ServeCluster(keep.Entrance{Host: c.options.Host, ShowsReplica: c.options.ShowsReplica})
	}
	l.followRoute()
	return l, nil
}

// post schedules job to run on the loop's goroutine. It returns false if ctx ends before the job is queued.
func (l *loop) post(ctx context.Context, job func()) (posted bool) {
	select {
	case l.jobs <- job:
		l.wake()
		return true
	case <-ctx.Done():
		return false
	}
}

// run serves until ctx ends and wake is called.
func (l *loop) run(ctx context.Context) {
	waiter := loopWaiter{epoll: l.epoll, mayPark: l.dispatcher.port.cluster != nil}
	defer waiter.unpark()
	var events [eventsMax]unix.EpollEvent
	for {
		ready := events[:waiter.wait(events[:], l.patience())]
		l.pool.Now = time.Since(l.started)
		l.followRoute() // Check for a new primary first, so that nothing more is sent to the old one.
		l.serveRereads()
		hasRung := l.dispatchAll(ready)
		// Serving several sockets takes long enough for more requests to arrive. Polling again, without waiting, lets them
		// join this turn's batch.
		for looks, more := 0, len(ready) > 1; more && looks < looksMax; looks++ {
			ready = events[:sockets.Poll(l.epoll, events[:])]
			hasRung, more = l.dispatchAll(ready) || hasRung, len(ready) > 0
		}
		// Each batch wakes the primary and its replicas, so a small one among many busy clients waits for company.
		if l.pacer.Wait(l.served) {
			hasRung = l.dispatchAll(events[:sockets.Poll(l.epoll, events[:])]) || hasRung
		}
		if hasRung && ctx.Err() != nil {
			return
		}
		// Jobs and acceptors follow the events: a new wire may reuse the descriptor of one that was just dropped, and must
		// not get that wire's events.
		if hasRung {
			l.runJobs()
		}
		for _, a := range l.acceptors {
			if a.isReadable {
				a.accept()
			}
		}
		if l.route.hangsUp {
			l.pool.Close()
		}
		l.watchWait = l.ownLinks.failForgotten()
		l.pool.EndTurn()
		l.dispatcher.port.prober.replied(l.pool.HeardAt)
		now := time.Since(l.started)
		l.pacer.End(now, now-l.pool.Now)
		l.served = 0
	}
}

// patience returns the timeout for the loop's next epoll wait.
func (l *loop) patience() time.Duration {
	if len(l.rereads) > 0 {
		return 0
	}
	return min(l.pool.Patience(), l.watchWait)
}

// dispatchAll serves the wires that have events in ready, and reports whether the loop was woken through poller.bell.
func (l *loop) dispatchAll(ready []unix.EpollEvent) (hasRung bool) {
	for _, event := range ready {
		if int(event.Fd) < len(l.wires) && l.wires[event.Fd] != nil {
			l.dispatch(l.wires[event.Fd], event.Events)
		}
	}
	return l.hasRung(ready)
}

func (l *loop) dispatch(w *wire, events uint32) {
	if events&unix.EPOLLERR != 0 {
		w.Fail()
	}
	if events&^unix.EPOLLIN != 0 {
		w.flush()
	}
	if _, isClient := w.owner.(*core.Session); isClient {
		l.served++
		l.pacer.Serve(&w.servedIn)
	}
	w.owner.Serve(events&^unix.EPOLLOUT != 0)
}

func (l *loop) runJobs() {
	for range len(l.jobs) { // A job posted after this point wakes the loop again.
		(<-l.jobs)()
	}
}

// add registers w with the loop, which passes its events to owner.
func (l *loop) add(w *wire, owner core.Owner) {
	if missing := int(w.fd) + 1 - len(l.wires); missing > 0 {
		l.wires = append(l.wires, make([]*wire, missing)...)
	}
	w.loop, w.owner, l.wires[w.fd] = l, owner, w
}

// reread schedules w to be served in the next loop iteration, even if epoll reports nothing for it.
func (l *loop) reread(w *wire) {
	if !w.again {
		w.again = true
		l.rereads = append(l.rereads, w)
	}
}

func (l *loop) serveRereads() {
	n := len(l.rereads)
	for i := range n {
		w := l.rereads[i]
		w.again = false
		if !w.dropped {
			w.owner.Serve(true)
		}
	}
	l.rereads = slices.Delete(l.rereads, 0, n)
}

// followRoute tells the pool of changes to the route, the timeouts, the primary's state and the certificates.
func (l *loop) followRoute() {
	port := l.dispatcher.port
	l.pool.Timeouts, l.pool.Unavailable = *port.timeouts(), port.prober.unavailableFor()
	if config := l.dispatcher.certificates.toServer(true); config != l.config {
		l.config = config
		l.pool.RetireLinks()
	}
	next := port.follower.route.Load()
	l.followCluster() // The ports are published before the first route, so no session begins without them.
	if next != l.route {
		l.route = next
		var noPrimary error
		if next.primary == "" {
			noPrimary = errors.New(next.why)
		}
		l.pool.Reroute(noPrimary)
	}
	l.pool.OldServerPauses = port.follower.oldServerPauses.Load()
	l.pool.Hold(next.isHeld.Load() && next.isAdapted.Load())
}

func (l *loop) followCluster() {
	port := l.dispatcher.port
	if port.cluster == nil {
		return
	}
	l.pool.Name = port.follower.name()
	if open := port.cluster.open.Load(); open != l.shardPorts {
		l.shardPorts = open
		l.pool.TellShardPorts(*open)
	}
}

// close closes the loop's sessions and sockets. It must be called only after run and all callers of post have returned.
func (l *loop) close() {
	l.runJobs()
	l.pool.Close()
	for _, w := range l.wires {
		if w != nil {
			w.Close()
		}
	}
	l.closePoller()
	_ = unix.Munmap(l.input) // This fails only for memory that Mmap has not returned.
	l.input = nil
}
