package frontport

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/web"
	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/frontport/core/paths"
)

// stats holds the front port's gauges and counters, which /metrics reports.
type stats struct {
	// clients counts the clients that are being forwarded or are waiting for a primary.
	clients atomic.Int64
	// relayed counts those of them whose bytes are only copied.
	relayed atomic.Int64
	// pools has the sums over all pools of kept sessions.
	pools [core.MetricCount]atomic.Int64

	refused, switches atomic.Int64
	// deadFlows counts the connections without pings that were closed because the server acknowledged nothing.
	deadFlows atomic.Int64

	// hasServed is set by the first client. anonymousAt is when the gauge core.Anonymous last changed, or 0.
	hasServed   atomic.Bool
	anonymousAt atomic.Int64
}

// addRoutes registers the front port's HTTP endpoints with w.
func (s *service) addRoutes(w *web.Server) {
	w.Check("/health", func(web.Request) web.Verdict { return web.Verdict{} })
	w.Check("/ready", func(web.Request) web.Verdict { return s.readiness(false) })
	w.Check("/accepting", func(web.Request) web.Verdict { return s.readiness(true) })
	if s.cluster != nil {
		w.Check("/ready/{port}", func(r web.Request) web.Verdict { return s.readinessOf(r.PathValue("port"), false) })
		w.Check("/accepting/{port}", func(r web.Request) web.Verdict { return s.readinessOf(r.PathValue("port"), true) })
	}
	// This is no part of /ready: an outage of the sentinels would take every front port out of service.
	w.Check("/following", func(web.Request) (v web.Verdict) {
		if s.contact().Reached == 0 {
			v = web.Failed("no sentinel is in reach")
		}
		return v
	})
	w.Handle("/metrics", s.metrics)
	w.Handle("/", func(web.Request) web.Reply {
		return web.Text(http.StatusNotFound, "a front port has /health, /ready, /accepting, /following and /metrics")
	})
}

// contact is that of the port which reaches the fewest sentinels. A new port counts once it has had an answer.
func (s *service) contact() *discovery.Contact {
	least := s.ports()[0].follower.contact.Load()
	for _, f := range s.ports() {
		if c := f.follower.contact.Load(); c.Reached < least.Reached && f.follower.routed.Load() != nil {
			least = c
		}
	}
	return least
}

// servingShards returns the ports that have a shard or fleet of their own.
func (s *service) servingShards() []*port {
	return slices.DeleteFunc(slices.Clone(s.ports()), (*port).isVacant)
}

// readiness fails for /accepting if any shard does, and for /ready only if all do. A load balancer would otherwise
// close the clients of all shards for the trouble of one. A first port without a shard keeps new clients out.
func (s *service) readiness(isForAccepting bool) web.Verdict {
	ports := s.servingShards()
	if len(ports) == 0 { // The port of the only shard has yet to be started.
		ports = s.ports()
	} else if first := s.ports()[0]; first.isVacant() && isForAccepting {
		return web.Failed(fmt.Sprintf("port %d: the shard of the first port has been removed", first.number))
	}
	verdicts := make([]web.Verdict, len(ports))
	var judging sync.WaitGroup
	for i, f := range ports {
		judging.Go(func() { verdicts[i] = f.readiness(isForAccepting) }) // The goroutine ends within refreshMax.
	}
	judging.Wait()
	failed := slices.IndexFunc(verdicts, func(v web.Verdict) bool { return v != web.Verdict{} })
	if failed < 0 || !isForAccepting && slices.Contains(verdicts, web.Verdict{}) {
		return web.Verdict{}
	}
	v := verdicts[failed]
	if len(ports) > 1 {
		v.Reason = fmt.Sprintf("port %d: %s", ports[failed].number, v.Reason)
	}
	return v
}

func (s *service) readinessOf(number string, isForAccepting bool) web.Verdict {
	for _, f := range s.ports() {
		if strconv.Itoa(int(f.number)) == number {
			return f.readiness(isForAccepting)
		}
	}
	return web.Verdict{Status: http.StatusNotFound, Reason: "no shard has that port"}
}

func (f *port) readiness(isForAccepting bool) (v web.Verdict) {
	if r := f.follower.route.Load(); r.hangsUp {
		return web.Failed(r.why)
	}
	if f.isClosed.Load() {
		return web.Failed("the port cannot be opened")
	}
	f.prober.refresh()
	r := f.follower.route.Load()
	c := paths.Conditions{
		IsStopping: f.stopping.Load(), IsFull: f.stats.clients.Load() >= f.maxClients(),
		IsForAccepting: isForAccepting, NoPrimary: r.why, IsUnixOnly: f.number == 0,
	}
	if d := f.dispatcher; d != nil && !r.isRelayed.Load() {
		c.KeepsSessions = true
		c.HasExpired, c.FailsClients = d.certificates.hasExpired(), d.certificates.failsClients()
		c.HasLink, c.HasSilentLink = d.hasAllLinks(), f.silentLinks() > 0
	}
	f.prober.use(func(t *paths.Table, now time.Duration) {
		if reason, detail := t.Obstacle(c, f.timeouts(), now); reason != "" {
			v = web.Failed(reason)
			v.Detail = detail
		}
	})
	return v
}

// silentLinks stays above 0 when the last silent link has ended with its clients, for as long as the silence lasts.
func (f *port) silentLinks() int64 {
	n := f.stats.pools[core.SilentLinks].Load()
	if !f.options.KeepSessions || f.stats.pools[core.ServingLinks].Load() > 0 {
		return n
	}
	f.prober.use(func(t *paths.Table, _ time.Duration) {
		last, _ := t.Failure()
		if last.Result == paths.Silent || last.Result == paths.Unreachable && !errors.Is(last.Cause, syscall.ECONNREFUSED) {
			n = max(n, 1)
		}
	})
	return n
}

func (s *service) metrics(web.Request) web.Reply {
	var m web.Metrics
	total := func(of func(*port) int64) (n float64) {
		for _, f := range s.ports() {
			n += float64(of(f))
		}
		return n
	}
	sum := func(of core.Metric) float64 { return total(func(f *port) int64 { return f.stats.pools[of].Load() }) }
	m.Gauge("up", "Always 1: the process has answered.", 1)
	unreached, busiest := 0, s.ports()[0]
	for _, f := range s.servingShards() {
		primary := f.follower.route.Load().primary
		m.Flag("front_primary_known", "Whether a sentinel has named the primary.", primary != "",
			"master_name", f.follower.name(), "master_address", primary)
		unreached += len(f.prober.lostServers())
		if f.stats.clients.Load() > busiest.stats.clients.Load() {
			busiest = f
		}
	}
	c := s.contact()
	m.Gauge("front_sentinels_known", "Sentinels of the fleet.", float64(c.Known))
	m.Gauge("front_sentinels_reached", "Sentinels that name the primary to this front port.", float64(c.Reached))
	m.Gauge("front_servers_unreached", "Servers that answer the sentinels, but not this front port.", float64(unreached))
	// The limit applies to each port, so a sum would hide that one is full.
	m.Gauge("front_clients", "Clients that wait or are forwarded.", float64(busiest.stats.clients.Load()))
	m.Gauge("front_max_clients", "The limit on clients.", float64(busiest.maxClients()))
	m.Gauge("front_sessions", "Clients whose sessions are kept.", sum(core.Sessions))
	m.Gauge("front_detached_sessions", "Kept sessions that wait for a primary.", sum(core.Detached))
	m.Gauge("front_links", "Connections to servers that kept sessions share.", sum(core.Links))
	m.Gauge("front_silent_links", "Links on which the primary does not answer.", total((*port).silentLinks))
	m.Counter("front_dead_links_total", "Connections to servers that were given up for their silence.",
		sum(core.DeadLinks)+total(func(f *port) int64 { return f.stats.deadFlows.Load() }))
	m.Counter("front_primary_changes_total", "Changes of the primary's address.",
		total(func(f *port) int64 { return f.stats.switches.Load() }))
	m.Counter("front_refused_clients_total", "New clients that were turned away.",
		total(func(f *port) int64 { return f.stats.refused.Load() }))
	m.Counter("front_moved_sessions_total", "Times that a session has resumed on another process.", sum(core.Moved))
	m.Counter("front_recovered_sessions_total", "Times that a busy session has outlasted a crash.",
		sum(core.Recovered))
	m.Counter("front_closed_sessions_total", "Sessions that have ended with their server's connection.", sum(core.Closed))
	return m.Reply()
}
