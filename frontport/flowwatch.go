package frontport

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"valkey/internal/sockets"
)

const (
	// watchEvery is the interval at which a flowWatch asks the kernel about the requests that have been sent.
	watchEvery = 250 * time.Millisecond
	// idleRounds is over how many of those rounds the questions about idle connections are spread.
	idleRounds = 8
	// lostRepetitions is how often TCP must repeat a packet, while the server takes new connections, before the
	// connection counts as dead. The last repetition shows that the one before it was lost.
	lostRepetitions = 2
	// quickProbeEvery is the pause after an unanswered probe of an idle connection. In an outage it is keepAliveEvery,
	// since the kernel gives up after a fixed number of probes.
	quickProbeEvery = time.Second
)

// flowWatch finds the connections to the primary that a firewall has forgotten, where no pings can be added to a
// client's bytes. Its evidence is that TCP repeats a packet in vain while new connections succeed.
type flowWatch struct {
	port      *port
	watchedAt time.Time
	round     int32
	// isProbing is set while a new connection is being tried.
	isProbing atomic.Bool
	// answered and unanswered count those attempts.
	answered, unanswered atomic.Uint32
}

// flow is what a flowWatch knows about one connection.
type flow struct {
	// awaitsAck is set if the connection may have undelivered bytes.
	awaitsAck bool
	// isProbedQuickly is set while the kernel uses quickProbeEvery.
	isProbedQuickly bool
	// suspicion is nil unless the connection gets no acknowledgements.
	suspicion *suspicion
}

// suspicion starts over after each new connection that has failed.
type suspicion struct {
	// answered and unanswered are the counts of the watch at the last look.
	answered, unanswered uint32
	// repetitions is sockets.Repetitions as of the first new connection that has succeeded.
	repetitions int
}

// nextRound begins a round if one is due, and returns the time until the following one.
func (w *flowWatch) nextRound() (hasBegun bool, wait time.Duration) {
	if wait := watchEvery - time.Since(w.watchedAt); wait > 0 {
		return false, wait
	}
	w.watchedAt, w.round = time.Now(), (w.round+1)%idleRounds
	return true, watchEvery
}

// look reports whether the connection fd has been silent for Timeouts.Forgotten, and whether it is also forgotten.
// It must be called in each round, but asks the kernel about a healthy, idle connection only in some.
func (w *flowWatch) look(fd int32, f *flow, via *route) (isOverdue, isForgotten bool) {
	if !f.awaitsAck && f.suspicion == nil && fd%idleRounds != w.round {
		return false, false
	}
	var silence time.Duration
	silence, f.awaitsAck = sockets.Unacknowledged(fd)
	if silence == 0 {
		f.suspicion = nil
		f.probeQuickly(fd, true)
		return false, false
	}
	isOverdue = silence >= w.port.timeouts().Forgotten
	isForgotten = w.isForgotten(fd, f)
	w.probe(via)
	return isOverdue, isOverdue && isForgotten
}

func (w *flowWatch) isForgotten(fd int32, f *flow) bool {
	now := suspicion{answered: w.answered.Load(), unanswered: w.unanswered.Load()}
	switch s := f.suspicion; {
	case s == nil:
		f.suspicion = &now
	case s.unanswered != now.unanswered:
		f.suspicion = &now
		f.probeQuickly(fd, false)
	case s.answered == now.answered:
	case s.repetitions == 0:
		s.answered, s.repetitions = now.answered, sockets.Repetitions(fd)
		f.probeQuickly(fd, true)
	default:
		s.answered = now.answered
		return sockets.Repetitions(fd) >= s.repetitions+lostRepetitions
	}
	return false
}

func (f *flow) probeQuickly(fd int32, isQuick bool) {
	if isQuick == f.isProbedQuickly {
		return
	}
	f.isProbedQuickly = isQuick
	if isQuick {
		sockets.SetProbeInterval(fd, quickProbeEvery)
	} else {
		sockets.SetProbeInterval(fd, keepAliveEvery)
	}
}

// probe tries a new connection to the primary, on a goroutine that ends within dialMax.
func (w *flowWatch) probe(via *route) {
	if w.isProbing.Swap(true) {
		return
	}
	w.port.running.Go(func() {
		defer w.isProbing.Store(false)
		ctx, cancel := context.WithTimeout(via.ctx, dialMax)
		defer cancel()
		server, err := w.port.follower.byName(net.Dialer{}).Dial(ctx, via.primary)
		if err != nil {
			w.unanswered.Add(1)
			return
		}
		_ = server.Close() // Nothing was sent.
		w.answered.Add(1)
	})
}

// dropDead closes the pairs whose server cannot be reached any more. It returns how soon it must be called again.
func (r *relay) dropDead() time.Duration {
	if len(r.ends) == 0 {
		return time.Hour
	}
	hasBegun, wait := r.watcher.nextRound()
	if !hasBegun {
		return wait
	}
	for _, e := range r.ends {
		if e.isServer && r.isDead(e) {
			r.port.stats.deadFlows.Add(1)
			r.drop(e)
		} else {
			r.passOverdue(e)
		}
	}
	return wait
}

func (r *relay) isDead(server *end) bool {
	isOverdue, isForgotten := r.watcher.look(server.fd, &server.flow, server.via)
	// The requests of a client that has given up must not arrive minutes later.
	return isForgotten || isOverdue && hasHungUp(server.peer.fd)
}
