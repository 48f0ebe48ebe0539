package frontport

import (
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
)

const (
	// watchEvery is the interval at which a flowWatch asks the kernel about the requests that have been sent.
	watchEvery = 250 * time.Millisecond
	// probeLag is how long a lost request takes to cause a probe: TCP repeats it, and the next round sees that.
	probeLag = 2 * watchEvery
	// idleRounds is over how many of those rounds the questions about idle connections are spread.
	idleRounds = 8
	// quickKeepAliveEvery is the pause after an unanswered keepalive. In an outage it is keepAliveEvery, since the kernel
	// gives up after a fixed number of them.
	quickKeepAliveEvery = time.Second
)

// flowWatch asks the kernel about the connections to the primary that have no pings.
type flowWatch struct {
	port      *port
	watchedAt time.Time
	round     int32
}

// flow is what a flowWatch knows about one connection.
type flow struct {
	paths.Flow
	// awaitsAck is set if the connection may have undelivered bytes.
	awaitsAck bool
	// keepsAliveQuickly is set while the kernel uses quickKeepAliveEvery.
	keepsAliveQuickly bool
}

// nextRound begins a round if one is due, and returns the time until the following one.
func (w *flowWatch) nextRound() (hasBegun bool, wait time.Duration) {
	if wait := watchEvery - time.Since(w.watchedAt); wait > 0 {
		return false, wait
	}
	w.watchedAt, w.round = time.Now(), (w.round+1)%idleRounds
	return true, watchEvery
}

// look returns the state of the connection fd, and whether it is forgotten. It must be called in each round, but asks
// the kernel about a healthy, idle connection only in some.
func (w *flowWatch) look(fd int32, f *flow) (state core.RelayedFlow, isForgotten bool) {
	if !f.awaitsAck && !f.IsSuspect() && fd%idleRounds != w.round {
		return state, false
	}
	state.Silence, f.awaitsAck = sockets.Unacknowledged(fd)
	if state.Silence == 0 {
		f.Flow = paths.Flow{}
	} else {
		w.port.prober.use(func(t *paths.Table, now time.Duration) {
			t.Doubt(watchEvery / 2)
			isForgotten = f.Judge(t.Tally(), sockets.Repetitions(fd))
			if last, since := t.Failure(); last.Result == paths.Unreachable {
				state.Outage = f.outage(state.Silence, now-since)
			}
		})
	}
	state.HasPath = f.HasPath()
	f.keepAliveQuickly(fd, !f.IsInOutage())
	return state, isForgotten && state.Silence >= w.port.timeouts().Forgotten
}

// outage returns how long an outage has lasted, in which probes have failed for unreachable. A connection's silence may
// count from its last packet. That can precede the outage by keepAliveEvery, or have come within an outage that stops
// only the packets to the primary.
func (f *flow) outage(silence, unreachable time.Duration) time.Duration {
	if f.awaitsAck {
		return min(silence, max(silence-keepAliveEvery, unreachable+probeLag))
	}
	return max(silence-keepAliveEvery, unreachable)
}

func (f *flow) keepAliveQuickly(fd int32, isQuick bool) {
	if isQuick == f.keepsAliveQuickly {
		return
	}
	f.keepsAliveQuickly = isQuick
	if isQuick {
		sockets.SetProbeInterval(fd, quickKeepAliveEvery)
	} else {
		sockets.SetProbeInterval(fd, keepAliveEvery)
	}
}

// dropDead closes the pairs whose server cannot be reached any more. It returns how soon it must be called again.
func (r *relay) dropDead() time.Duration {
	if len(r.ends) == 0 && len(r.pendingResets) == 0 {
		return time.Hour
	}
	hasBegun, wait := r.watcher.nextRound()
	if !hasBegun {
		return wait
	}
	r.sendDueResets()
	r.port.prober.use(func(t *paths.Table, _ time.Duration) { r.unservedSince = t.UnservedSince() })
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
	client := server.peer
	state, isForgotten := r.watcher.look(server.fd, &server.flow)
	if r.unservedSince != 0 {
		state.Unserved = r.now - max(r.unservedSince, client.cameAt)
	}
	return isForgotten || r.port.timeouts().EndsRelay(state, client)
}

// HasLeft implements core.RelayedClient.
func (e *end) HasLeft() (waited time.Duration, hasLeft bool) {
	switch {
	case !e.ended:
		return 0, hasHungUp(e.fd)
	case e.isPartlyAnswered():
		return 0, true
	}
	return e.waited, true
}

// isPartlyAnswered reports whether a client that has ended has got replies since its last request, and has further
// requests on their way. It has not waited in vain then, and may be an import over a slow path that is still reading.
func (e *end) isPartlyAnswered() bool {
	return e.peer.readAt > e.readAt && !sockets.HasDeliveredAll(e.peer.fd, true)
}

// WaitsOutOutages implements core.RelayedClient.
func (e *end) WaitsOutOutages() bool { return e.waits() }
