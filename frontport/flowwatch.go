package frontport

import (
	"time"

	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
)

const (
	// watchEvery is the interval at which a flowWatch asks the kernel about the requests that have been sent.
	watchEvery = 250 * time.Millisecond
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

// look returns for how long the connection fd has got no acknowledgement, and whether it is forgotten. It must be
// called in each round, but asks the kernel about a healthy, idle connection only in some.
func (w *flowWatch) look(fd int32, f *flow) (silence time.Duration, isForgotten bool) {
	if !f.awaitsAck && !f.IsSuspect() && fd%idleRounds != w.round {
		return 0, false
	}
	silence, f.awaitsAck = sockets.Unacknowledged(fd)
	if silence == 0 {
		f.Flow = paths.Flow{}
	} else {
		w.port.prober.use(func(t *paths.Table, _ time.Duration) {
			t.Doubt(watchEvery / 2)
			isForgotten = f.Judge(t.Tally(), sockets.Repetitions(fd))
		})
	}
	f.keepAliveQuickly(fd, !f.IsInOutage())
	isForgotten = isForgotten && silence >= w.port.timeouts().Forgotten
	// An idle connection's silence counts from its last packet, which may precede the outage by keepAliveEvery.
	if !f.awaitsAck && silence < 2*keepAliveEvery {
		silence = 0
	}
	return silence, isForgotten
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
	silence, isForgotten := r.watcher.look(server.fd, &server.flow)
	unavailable := r.port.prober.unavailableFor()
	if unavailable > 0 {
		unavailable = min(unavailable, r.port.now()-server.peer.cameAt)
	}
	return isForgotten || r.port.timeouts().EndsRelay(silence, unavailable, server.peer)
}

// HasLeft implements core.RelayedClient.
func (e *end) HasLeft() bool { return hasHungUp(e.fd) }

// WaitsOutOutages implements core.RelayedClient.
func (e *end) WaitsOutOutages() bool { return e.waits() }
