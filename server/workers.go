package server

import (
	"context"
	"crypto/tls"
	"sync"
)

// workers implements engine.Workers: it runs the engine's background goroutines.
type workers struct {
	s       *Server
	running sync.WaitGroup
}

// Go implements engine.Workers.
func (w *workers) Go(f func(ctx context.Context)) {
	w.running.Go(func() { // run waits for it; it ends with the server's context at the latest
		defer w.s.reportCrash()
		f(w.s.ctx)
	})
}

// Hold implements engine.Workers.
func (w *workers) Hold(f func()) { w.s.storage.Hold(f) }

// Locked implements engine.Workers.
func (w *workers) Locked(f func()) { w.s.storage.Appender.Locked(f) }

// Lock implements engine.Workers.
func (w *workers) Lock(try bool) bool { return w.s.storage.Appender.Lock(try) }

// Unlock implements engine.Workers.
func (w *workers) Unlock() { w.s.storage.Appender.Unlock() }

// NodeTLS implements engine.Workers.
func (w *workers) NodeTLS() *tls.Config { return w.s.certificates.MigrationClient() }
