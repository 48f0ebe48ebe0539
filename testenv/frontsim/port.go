package frontsim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/frontport/core/paths"
	"valkey/protocol/checkin"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// frontPort is a front port as it is installed: its options and files, which outlast its processes.
type frontPort struct {
	w       *world
	machine *machine
	// seeds is --sentinels, and waiters --wait-out-outages.
	seeds   []discovery.Address
	waiters core.Waiters
	// pollEvery is how often a load balancer asks for /ready, or 0 if none does.
	pollEvery time.Duration
	// learned is the file with the learned fleet.
	learned checkin.Fleet
	// The servers refuse its certificate until refusedUntil. Until expiredUntil, the reason is that it has expired.
	refusedUntil, expiredUntil time.Duration
	// process is the latest, which may have ended.
	process *service
	// told is only for the checkers: the members in the last roster that the front port has had the time to save.
	told []*sentinel
}

// isRefused reports whether the servers refuse its certificate.
func (p *frontPort) isRefused() bool { return p.w.Now < p.refusedUntil }

// servicePort is one port of a service. It is the shell around the real cores: one event loop, and the follower of the
// sentinels.
type servicePort struct {
	*service
	// distance is that from the first port.
	distance int
	follower
	lobby
	paths paths.Table
	pool  *core.Pool
	// route is the primary that the pool was last told of, or nil.
	route   *server
	metrics [core.MetricCount]int64
	// toldPorts is what the pool was last told of a cluster's ports.
	toldPorts mux.ShardPorts
	// turns rotates through the server's event loops, of which the last greeting has named serverLoops.
	turns, serverLoops int

	// sockets lists all that the process has opened. It may have closed ones.
	sockets []*socket
	// dials has the links that are being made.
	dials []*dial
	ready []*wire
	// jobs are run in the next turn, after the events of the sockets.
	jobs []func()
	// turnAt is when the next turn is scheduled, or 0.
	turnAt time.Duration

	standing standing
}

func (v *service) startPort() {
	w, p := v.w, v.port
	r := &servicePort{service: v, distance: len(v.ports), serverLoops: 1}
	v.ports = append(v.ports, r)
	r.pool = core.NewPool(r, firstName)
	r.pool.Now, r.pool.Timeouts = w.Now, core.Fleet{}.Timeouts(defaultWait, false)
	r.pool.Waiters, r.paths.Random = p.waiters, w.Rand
	if w.shape.isCluster {
		r.pool.ServeCluster(keep.Entrance{})
	}
	r.pool.Reroute(errors.New("no sentinel has named a primary"))
	r.standing = newStanding(r)
	p.machine.listeners[portNumber(r.distance)] = r.accept
	r.follow()
	if p.pollEvery != 0 {
		r.Every(p.pollEvery, func() {
			r.serveReady(func(cause string) { w.judgeReadiness(r, cause) })
		})
	}
}

// defaultWait is the wait until a sentinel has reported its settings.
const defaultWait = 5 * time.Second

func (r *servicePort) String() string {
	if !r.w.shape.isCluster {
		return r.service.String()
	}
	return fmt.Sprint("port ", portNumber(r.distance), " on ", r.port.machine)
}

func (r *servicePort) own(s *socket) {
	if len(r.sockets) == cap(r.sockets) {
		r.sockets = slices.DeleteFunc(r.sockets, func(s *socket) bool { return s.isClosed })
		r.sockets = slices.Grow(r.sockets, len(r.sockets))
	}
	r.sockets = append(r.sockets, s)
}

func (r *servicePort) post(job func()) {
	r.jobs = append(r.jobs, job)
	r.turnWithin(turnTime)
}

func (r *servicePort) turnWithin(d time.Duration) {
	at := r.w.Now + d
	if r.turnAt != 0 && r.turnAt <= at {
		return
	}
	r.turnAt = at
	r.After(d, func() {
		if r.turnAt == at {
			r.turn()
		}
	})
}

func (r *servicePort) turn() {
	r.turnAt, r.pool.Now = 0, r.w.Now
	r.followRoute()
	ready, jobs := r.ready, r.jobs
	r.ready, r.jobs = nil, nil
	for _, wire := range ready {
		wire.serve()
	}
	for _, job := range jobs {
		job()
	}
	if r.hangsUp {
		r.pool.Close()
		r.turnAway(true)
	}
	r.pool.EndTurn()
	r.turnWithin(max(r.pool.Patience(), time.Millisecond))
}

func (r *servicePort) followRoute() {
	r.pool.Unavailable = r.unavailableFor()
	r.followCluster()
	next := r.primary()
	if next == r.route {
		return
	}
	r.w.Logf("%v forwards to %v", r, next)
	r.route = next
	noPrimary := errNoPrimary
	if next != nil {
		noPrimary = nil
		r.w.judgeChoice(r, next.shard.fleet)
	}
	for _, d := range slices.Clone(r.dials) {
		d.fail(errRouteEnded)
	}
	r.pool.Reroute(noPrimary)
	r.keepsSessions = false
	r.turnAway(true)
	r.inquire()
}
