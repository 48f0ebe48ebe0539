package core

import (
	"slices"
	"time"

	"valkey/protocol/keep"
)

// watcher runs the watches of a pool's links, and sums them up in the metrics.
type watcher struct {
	pool *Pool

	pingedAt time.Duration
	// lookAt is when the watches run next, unless a ping is due before.
	lookAt time.Duration
	// stall is the longest recent gap between two pings, if the process has stalled, and stallEndedAt is its end. It is
	// remembered for stallMemory.
	stall, stallEndedAt time.Duration
	// recentStalls is the sum of the last such gaps, each within keep.OldPause of the next. They end at recentStallsEnd.
	recentStalls, recentStallsEnd time.Duration
	// silent and serving are this pool's shares of SilentLinks and ServingLinks.
	silent, serving int64
}

// due returns when run has something to do.
func (r *watcher) due() time.Duration {
	if len(r.pool.links.all) == 0 {
		return r.pool.Now + time.Hour
	}
	return min(r.lookAt, r.pingedAt+r.pool.Timeouts.pingPeriod())
}

func (r *watcher) run() {
	p := r.pool
	if p.Now < r.due() {
		return
	}
	if p.Now-r.pingedAt >= p.Timeouts.pingPeriod() {
		r.ping()
	}
	for _, k := range p.links.all {
		k.watch.judge()
		p.links.consolidate(k)
	}
	p.links.all = slices.DeleteFunc(p.links.all, func(k *Link) bool { return k.watch.isOver() })
	r.lookAt = p.Now + p.Timeouts.suspicion()
	for _, k := range p.links.all {
		r.lookAt = min(r.lookAt, p.Now+max(p.Timeouts.suspicion()-k.watch.silence(), sweepEvery))
	}
	r.report()
}

func (r *watcher) ping() {
	p := r.pool
	if p.Now-r.stallEndedAt > stallMemory {
		r.stall = 0
	}
	gap := p.Now - r.pingedAt
	if gap >= max(r.stall, 2*p.Timeouts.pingPeriod()) {
		r.stall, r.stallEndedAt = gap, p.Now
	}
	if gap >= 2*p.Timeouts.pingPeriod() {
		r.recentStalls, r.recentStallsEnd = r.stalledAround(r.pingedAt)+gap, p.Now
	}
	r.pingedAt = p.Now
	for _, k := range p.links.all {
		k.watch.askKernel()
		k.watch.tellSessions()
		k.watch.ping()
	}
}

// stalledAround returns by how much stalls may have delayed news that was read at a recent time.
func (r *watcher) stalledAround(at time.Duration) time.Duration {
	if at-r.recentStallsEnd >= keep.OldPause {
		return 0
	}
	return r.recentStalls
}

func (r *watcher) report() {
	p := r.pool
	var silent, serving int64
	for _, k := range p.links.all {
		switch w := &k.watch; {
		case w.isSuspect() && w.silence() >= p.Timeouts.Link:
			silent++
		case w.isHealthy() && p.links.open[k.key] == k:
			serving++
		}
	}
	p.shell.Count(SilentLinks, silent-r.silent)
	p.shell.Count(ServingLinks, serving-r.serving)
	r.silent, r.serving = silent, serving
}
