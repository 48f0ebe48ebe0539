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

// loop is an event loop with some of the kept sessions, and with its own links for them. A turn reads each ready socket
// once, and then writes to each link once. Only post and wake may be called by other goroutines.
type loop struct {
	poller
	dispatcher *dispatcher
	index      int
	jobs       chan func()

	route   *route
	started time.Time
	now     time.Duration // The present turn began so long after started. All times of the loop count from there.

	wires   []*wire // The index is the descriptor.
	rereads []*wire // These may have input that no event announces.
	links   links
	mover   mover

	timed   []*session // These have a time to keep; see session.tick.
	sweepAt time.Duration
	drain   *drainPlan // It is nil until a drain begins.

	surplus  int // The sessions hold so many bytes of replies beyond heldAnywayMax each; see session.account.
	blocks   bytequeue.Pool
	input    []byte // Every wire reads into it.
	outgoing []byte // A connection of a session's own collects its requests in it.
	records  []byte // TLS seals into it.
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

// post has the loop run a job, unless ctx ends first.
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
		l.followRoute() // It comes first, so that nothing more is sent on a route that has ended.
		l.serveRereads()
		hasRung := l.dispatchAll(ready)
		// Serving several sockets takes long enough for more requests to arrive. They join the batch, if they are there.
		for looks, more := 0, len(ready) > 1; more && looks < looksMax; looks++ {
			ready = events[:sockets.Poll(l.epoll, events[:])]
			hasRung, more = l.dispatchAll(ready) || hasRung, len(ready) > 0
		}
		if hasRung && ctx.Err() != nil {
			return
		}
		if hasRung { // Jobs come after the events, as they may reuse the descriptor of a wire that was just dropped.
			l.runJobs()
		}
		l.sweep()
		l.mover.advance()
		l.links.flush()
	}
}

// patience is how long the loop may wait for an event.
func (l *loop) patience() time.Duration {
	switch {
	case len(l.rereads) > 0:
		return 0
	case len(l.timed) > 0:
		return max(0, l.sweepAt-l.now)
	}
	return time.Hour
}

// dispatchAll serves the wires of some events, and reports whether the bell is among those.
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
	for range len(l.jobs) { // Each later job rings again.
		(<-l.jobs)()
	}
}

// add makes a wire the loop's.
func (l *loop) add(w *wire, owner wireOwner) {
	if missing := int(w.fd) + 1 - len(l.wires); missing > 0 {
		l.wires = append(l.wires, make([]*wire, missing)...)
	}
	w.loop, w.owner, l.wires[w.fd] = l, owner, w
}

// reread has a wire served in the next turn, without an event.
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

// sessions yields every session that has its client's socket.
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

// followRoute turns to the route that has replaced the loop's, if one has.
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

// keepTime has a session's tick called from now on, until that reports that it has no time to keep.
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

// close ends all that the loop has, once it and all callers of post have returned.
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
