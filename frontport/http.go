package frontport

import (
	"errors"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/web"
	"valkey/frontport/core"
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
func (f *port) addRoutes(w *web.Server) {
	w.Check("/health", func(web.Request) web.Verdict { return web.Verdict{} })
	w.Check("/ready", func(web.Request) web.Verdict { return f.readiness(false) })
	w.Check("/accepting", func(web.Request) web.Verdict { return f.readiness(true) })
	// This is no part of /ready: an outage of the sentinels would take every front port out of service.
	w.Check("/following", func(web.Request) (v web.Verdict) {
		if f.follower.contact.Load().Reached == 0 {
			v = web.Failed("no sentinel is in reach")
		}
		return v
	})
	w.Handle("/metrics", f.metrics)
	w.Handle("/", func(web.Request) web.Reply {
		return web.Text(http.StatusNotFound, "a front port has /health, /ready, /accepting, /following and /metrics")
	})
}

func (f *port) readiness(isForAccepting bool) (v web.Verdict) {
	f.prober.refresh()
	r := f.follower.route.Load()
	c := paths.Conditions{
		IsStopping: f.stopping.Load(), IsFull: f.stats.clients.Load() >= int64(f.options.MaxClients),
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

func (f *port) metrics(web.Request) web.Reply {
	var m web.Metrics
	s, primary := f.stats, f.follower.route.Load().primary
	value := func(n *atomic.Int64) float64 { return float64(n.Load()) }
	sum := func(of core.Metric) float64 { return value(&s.pools[of]) }
	m.Gauge("up", "Always 1: the process has answered.", 1)
	m.Flag("front_primary_known", "Whether a sentinel has named the primary.", primary != "",
		"master_name", f.options.Name, "master_address", primary)
	c := f.follower.contact.Load()
	m.Gauge("front_sentinels_known", "Sentinels of the fleet.", float64(c.Known))
	m.Gauge("front_sentinels_reached", "Sentinels that name the primary to this front port.", float64(c.Reached))
	m.Gauge("front_servers_unreached", "Servers that answer the sentinels, but not this front port.",
		float64(len(f.prober.lostServers())))
	m.Gauge("front_clients", "Clients that wait or are forwarded.", value(&s.clients))
	m.Gauge("front_max_clients", "The limit on clients.", float64(f.options.MaxClients))
	m.Gauge("front_sessions", "Clients whose sessions are kept.", sum(core.Sessions))
	m.Gauge("front_detached_sessions", "Kept sessions that wait for a primary.", sum(core.Detached))
	m.Gauge("front_links", "Connections to servers that kept sessions share.", sum(core.Links))
	m.Gauge("front_silent_links", "Links on which the primary does not answer.", float64(f.silentLinks()))
	m.Counter("front_dead_links_total", "Connections to servers that were given up for their silence.",
		sum(core.DeadLinks)+value(&s.deadFlows))
	m.Counter("front_primary_changes_total", "Changes of the primary's address.", value(&s.switches))
	m.Counter("front_refused_clients_total", "New clients that were turned away.", value(&s.refused))
	m.Counter("front_moved_sessions_total", "Times that a session has resumed on another process.", sum(core.Moved))
	m.Counter("front_recovered_sessions_total", "Times that a busy session has outlasted a crash.",
		sum(core.Recovered))
	m.Counter("front_closed_sessions_total", "Sessions that have ended with their server's connection.", sum(core.Closed))
	return m.Reply()
}
