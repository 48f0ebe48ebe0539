package front

import (
	"context"
	"iter"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/bytequeue"
	"valkey/internal/sockets"
)

// loop is an event loop that owns a share of the kept sessions, and the links that carry them. Each turn (iteration)
// reads the ready sockets, and then writes to each link once. Other goroutines may call only post and wake.
type loop struct {
	poller
	dispatcher *dispatcher
	index      int
	jobs       chan func()

	route   *route
	started time.Time
	// now is the start of the current loop iteration, as the time since l.started. All times in the loop and its sessions
	// use this origin.
	now time.Duration

	// wires holds the loop's sockets, indexed by file descriptor.
	wires []*wire
	// rereads lists the sockets that may have input that epoll will not report, such as bytes buffered by TLS.
	rereads []*wire
	links   links
	mover   mover

	// timed lists the sessions that have a pending deadline; see session.tick.
	timed   []*session
	sweepAt time.Duration
	// drain is nil until a drain begins.
	drain *drainPlan

	// surplus is the total, over all sessions, of the reply bytes that each buffers beyond its own allowance
	// (heldAnywayMax); see session.account.
	surplus int
	// readAhead is like surplus, for unsent requests. It has a limit of its own, so that waiting sessions never cost
	// the others their cover against a crash.
	readAhead int
	blocks    bytequeue.Pool
	// input is the read buffer that all of the loop's wires share.
	input []byte
	// outgoing is the scratch buffer in which an ownLink collects requests for a write.
	outgoing []byte
	// records is the scratch buffer for encrypted TLS output.
	records []byte
}

func newLoop(d *dispatcher, index int) (*loop, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	l := &loop{
		poller: p, dispatcher: d, index: index, jobs: make(chan func(), handedMax), input: make([]byte, readMax),
		route: d.port.follower.route.Load(), started: time.Now(),
	}
	l.links, l.mover = links{loop: l, open: map[linkKey]*sharedLink{}}, mover{loop: l}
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
	var waiter sockets.Waiter
	var events [eventsMax]unix.EpollEvent
	for {
		ready := events[:waiter.Wait(l.epoll, events[:], l.patience())]
		l.now = time.Since(l.started)
		l.followRoute() // Check for a new primary first, so that nothing more is sent to the old one.
		l.serveRereads()
		hasRung := l.dispatchAll(ready)
		// Serving several sockets takes long enough for more requests to arrive. Polling again, without waiting, lets them
		// join this turn's batch.
		for looks, more := 0, len(ready) > 1; more && looks < looksMax; looks++ {
			ready = events[:sockets.Poll(l.epoll, events[:])]
			hasRung, more = l.dispatchAll(ready) || hasRung, len(ready) > 0
		}
		if hasRung && ctx.Err() != nil {
			return
		}
		// Jobs run after the events: a job's new wire may reuse the descriptor of one that was just dropped, and must not get
		// that wire's events.
		if hasRung {
			l.runJobs()
		}
		l.sweep()
		l.mover.advance()
		l.links.flush()
	}
}

// patience returns the timeout for the loop's next epoll wait.
func (l *loop) patience() time.Duration {
	switch {
	case len(l.rereads) > 0:
		return 0
	case len(l.timed) > 0:
		return max(0, l.sweepAt-l.now)
	}
	return time.Hour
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
		w.fail()
	}
	if events&^unix.EPOLLIN != 0 {
		w.flush()
	}
	w.owner.serve(events&^unix.EPOLLOUT != 0)
}

func (l *loop) runJobs() {
	for range len(l.jobs) { // A job posted after this point wakes the loop again.
		(<-l.jobs)()
	}
}

// add registers w with the loop, which passes its events to owner.
func (l *loop) add(w *wire, owner wireOwner) {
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
			w.owner.serve(true)
		}
	}
	l.rereads = slices.Delete(l.rereads, 0, n)
}

// sessions yields every session of the loop whose client socket is still open.
func (l *loop) sessions() iter.Seq[*session] {
	return func(yield func(*session) bool) {
		for _, w := range l.wires {
			if w == nil {
				continue
			}
			if s, ok := w.owner.(*session); ok && !yield(s) {
				return
			}
		}
	}
}

// followRoute switches the loop and its sessions to the follower's current route, if that has changed.
func (l *loop) followRoute() {
	next := l.dispatcher.port.follower.route.Load()
	if next == l.route {
		return
	}
	l.route = next
	l.links.retireAll()
	l.mover.trouble = nil
	for s := range l.sessions() {
		s.reroute()
	}
}

// keepTime makes the loop call s.tick every sweepEvery, until tick reports that no deadline is pending.
func (l *loop) keepTime(s *session) {
	if !s.isTimed {
		s.isTimed = true
		l.timed = append(l.timed, s)
	}
}

func (l *loop) sweep() {
	if len(l.timed) == 0 || l.now < l.sweepAt {
		return
	}
	l.sweepAt = l.now + sweepEvery
	n := len(l.timed)
	for i := range n {
		s := l.timed[i]
		s.isTimed = false
		if s.tick() {
			l.keepTime(s)
		}
	}
	l.timed = slices.Delete(l.timed, 0, n)
}

// close closes the loop's sessions and sockets. It must be called only after run and all callers of post have returned.
func (l *loop) close() {
	l.runJobs()
	for s := range l.sessions() {
		s.close()
	}
	for _, w := range l.wires {
		if w != nil {
			w.drop()
		}
	}
	l.closePoller()
}
