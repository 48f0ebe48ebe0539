package server

import (
	"context"
	"net/http"
	"time"

	"valkey/frontend/web"
	"valkey/internal/clock"
	"valkey/server/commands/info"
)

// serveHTTP listens on http-port, if that is set, and serves it until ctx ends.
func (s *Server) serveHTTP(ctx context.Context) error {
	if s.config.HttpPort == 0 {
		return nil
	}
	w, err := web.Listen(web.Options{
		Config: s.config, Log: s.log, Certificates: &s.certificates, Locked: s.observe, LongestTurn: s.loops.LongestTurn,
	})
	if err != nil {
		return err
	}
	c := &checks{s: s, probe: newLagProbe()}
	w.Check("/health", func(r web.Request) web.Verdict { return r.Judge(c.health) })
	w.Check("/ready", func(r web.Request) web.Verdict { return r.Judge(c.ready) })
	w.Check("/primary", func(r web.Request) web.Verdict { return r.Judge(c.primary) })
	w.Check("/replica", c.replicaWithin)
	w.Handle("/metrics", s.metrics)
	w.Handle("/", func(web.Request) web.Reply {
		return web.Text(http.StatusNotFound, "a server has /health, /ready, /primary, /replica and /metrics")
	})
	go w.Serve(ctx) // It ends with ctx. Requests that outlive it only read, under the lock.
	return nil
}

// observe runs read under the engine lock; read must change nothing. Like INFO, it need not wait for a busy script.
func (s *Server) observe(read func()) {
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.Begin(clock.Read())
	read()
}

// metrics serves /metrics. It collects INFO in one hold of the engine lock, and converts it to metrics outside the
// lock.
func (s *Server) metrics(r web.Request) web.Reply {
	type scrape struct {
		text  []byte
		held  time.Duration
		loops int64
	}
	taken, err := web.Read(r, func() scrape {
		start := time.Now()
		return scrape{info.Scrape(&s.engine.Parts), time.Since(start), s.config.IoThreads}
	})
	if err != nil {
		return web.Unavailable(err)
	}
	var m web.Metrics
	m.AddInfo(string(taken.text))
	m.Gauge("config_io_threads", "The directive io-threads.", float64(taken.loops))
	m.Gauge("scrape_lock_seconds", "Time for which this scrape held commands back.", taken.held.Seconds())
	return m.Reply()
}
