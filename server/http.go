package server

import (
	"context"
	"math"
	"net/http"
	"strconv"
	"time"

	"valkey/frontend/web"
	"valkey/server/engine"
	"valkey/server/engine/info"
)

// serveHTTP listens on http-port, if that is set, and serves it until ctx ends.
func (s *Server) serveHTTP(ctx context.Context) error {
	if s.config.HttpPort == 0 {
		return nil
	}
	w, err := web.Listen(web.Options{Config: s.config, Log: s.log, Certificates: &s.certificates, Locked: s.observe})
	if err != nil {
		return err
	}
	c := &checks{s: s, probe: newLagProbe()}
	w.Check("/health", web.Health)
	w.Check("/ready", func(r web.Request) web.Verdict { return r.Judge(c.ready) })
	w.Check("/primary", func(r web.Request) web.Verdict { return r.Judge(c.primary) })
	w.Check("/replica", c.replicaWithin)
	w.Handle("/metrics", s.metrics)
	w.Handle("/", func(web.Request) web.Reply {
		return web.Text(http.StatusNotFound, "a server has /health, /ready, /primary, /replica and /metrics")
	})
	go w.Serve(ctx) // ends with ctx; what it has left running only reads under the lock
	return nil
}

// observe runs a function that only reads under the engine lock. Like INFO, it need not wait for a busy script.
func (s *Server) observe(read func()) {
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.Begin(time.Now())
	read()
}

// metrics takes INFO in one hold of the engine lock, and makes the series outside it.
func (s *Server) metrics(r web.Request) web.Reply {
	type scrape struct {
		text []byte
		held time.Duration
	}
	taken, err := web.Read(r, func() scrape {
		start := time.Now()
		return scrape{info.Scrape(s.engine), time.Since(start)}
	})
	if err != nil {
		return web.Unavailable(err)
	}
	var m web.Metrics
	m.AddInfo(string(taken.text))
	m.Gauge("scrape_lock_seconds", "Time for which this scrape held commands back.", taken.held.Seconds())
	return m.Reply()
}

// checks are the answers to load balancers. The methods without a request need the engine lock.
type checks struct {
	s     *Server
	probe *lagProbe
}

// ready passes while the server has its data and serves it.
func (c *checks) ready() web.Verdict {
	s := c.s
	switch link := s.replica.Link(); {
	case s.shutdown.UntilMs != 0 || s.shutdown.Done:
		return web.Failed("the server is shutting down")
	case !s.loaded || s.engine.Gated(engine.GateLoading):
		return web.Failed("the server is loading its data")
	case link == nil || link.Up:
		return web.Verdict{}
	case link.DownMs == 0:
		return web.Failed("the replica has not synchronized with its primary yet")
	case !s.config.ReplicaServeStaleData:
		return web.Failed("the link to the primary is down, and replica-serve-stale-data is no")
	}
	return web.Verdict{}
}

// primary passes on a primary that is ready, and in strict mode only while it holds the lease.
func (c *checks) primary() web.Verdict {
	if c.s.replica.On() {
		return web.Failed("this server is a replica")
	}
	if v := c.ready(); v.Status != 0 {
		return v
	}
	if why := c.s.strict.Unleased(); why != nil {
		return web.Failed(why.Error())
	}
	return web.Verdict{}
}

// replica passes on a replica that is ready and executes its primary's stream.
func (c *checks) replica() web.Verdict {
	link := c.s.replica.Link()
	if link == nil {
		return web.Failed("this server is a primary")
	}
	switch v := c.ready(); {
	case v.Status != 0:
		return v
	case !link.Up:
		return web.Failed("the link to the primary is down")
	case c.s.history.Missed().Commands > 0:
		return web.Failed("commands of the primary have failed on this replica")
	}
	return web.Verdict{}
}

// replicaWithin is replica with the optional limit lag. Any other parameter is refused: a misspelt limit must not pass.
func (c *checks) replicaWithin(r web.Request) web.Verdict {
	if r.URL.RawQuery == "" {
		return r.Judge(c.replica)
	}
	query := r.URL.Query()
	limit, err := strconv.ParseUint(query.Get("lag"), 10, 64)
	if err != nil || len(query) > 1 {
		return web.Verdict{Status: http.StatusBadRequest, Reason: "the only parameter is lag=<bytes>, as in lag=1048576"}
	}
	if v := r.Judge(c.replica); v.Status != 0 {
		return v
	}
	lag, err := c.probe.measure(r, c.s)
	switch {
	case err != nil:
		v := web.Failed("the lag is unknown, as the primary has not told its offset")
		v.Detail = err.Error()
		return v
	case lag > int64(min(limit, math.MaxInt64)):
		return web.Failed("the replica is " + strconv.FormatInt(lag, 10) + " bytes behind its primary")
	}
	return web.Verdict{}
}
