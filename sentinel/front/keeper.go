package front

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"
)

// keeper starts the sessions of a front port with Options.KeepSessions.
type keeper struct {
	port         *port
	certificates certificates
	chunks       sync.Pool // It has *chunk.
	buffers      sync.Pool // It has *bytes.Buffer.
	warnOfOlder  sync.Once
}

func newKeeper(f *port) *keeper {
	k := &keeper{port: f}
	k.chunks.New = func() any { return new(chunk) }
	k.buffers.New = func() any { return new(bytes.Buffer) }
	k.certificates.renew(&f.options)
	return k
}

// support is what is known of a route's primary.
type support struct {
	keeps   bool // It keeps sessions.
	askedAt time.Time
}

// admit starts a session for a client. It reports false, and leaves the connection untouched, if the primary keeps no
// sessions.
func (k *keeper) admit(ctx context.Context, client net.Conn) (taken bool) {
	s := &session{keeper: k, wanted: make(chan struct{}, 1), untaken: untaken{buffers: &k.buffers, limit: strangerMax}}
	var err error
	if s.client, err = newWire(client, &k.chunks); err != nil {
		return false
	}
	began := time.Now()
	err = k.port.reach(ctx, func(r *route, limit time.Duration) error { return k.probe(r, s.client, limit) })
	if errors.Is(err, errNoSessions) {
		return false
	}
	err = cmp.Or(s.secure(ctx), err)
	if err == nil {
		err = k.port.reach(ctx, func(r *route, limit time.Duration) (err error) {
			s.server, err = s.attach(r, nil, limit)
			return err
		})
	}
	if err != nil {
		k.port.stats.clients.Add(-1)
		k.port.turnAway(s.client.Conn, err)
		return true
	}
	if s.client.gaveUp(began) {
		k.port.stats.clients.Add(-1)
		s.server.abort()
		s.client.abort()
		return true
	}
	k.start(ctx, s)
	return true
}

// probe returns errNoSessions for a primary that keeps none. That has to be known before the client's TLS begins, as
// such a server gets it unopened.
func (k *keeper) probe(r *route, client *wire, limit time.Duration) error {
	known := r.support.Load()
	if known == nil || !known.keeps && time.Since(known.askedAt) > probeEvery {
		server, err := (&session{keeper: k, client: client, certified: true}).attach(r, nil, limit)
		if err == nil {
			server.abort()
		} else if !errors.Is(err, errNoSessions) {
			return err
		}
		known = &support{keeps: err == nil, askedAt: time.Now()}
		r.support.Store(known)
	}
	if known.keeps {
		return nil
	}
	k.warnOfOlder.Do(func() {
		k.port.options.Log.Warn().Str("primary", r.primary).
			Msg("The primary keeps no sessions, as it is Valkey or an earlier release; a failover closes its connections")
	})
	return errNoSessions
}

// secure ends the client's TLS here, if there is any.
func (s *session) secure(ctx context.Context) error {
	config := s.keeper.certificates.toClient()
	if config == nil {
		return nil
	}
	ctx, stop := context.WithTimeout(ctx, handshakeMax)
	defer stop()
	conn := tls.Server(s.client.socket, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	s.client.Conn, s.certified = conn, len(conn.ConnectionState().VerifiedChains) > 0
	return nil
}

// start runs a session on new goroutines, whose stacks no handshake has grown. They end with it, and it ends with ctx.
func (k *keeper) start(ctx context.Context, s *session) {
	s.ctx, s.end = context.WithCancel(ctx)
	first, stats := s.server, k.port.stats
	stats.sessions.Add(1)
	context.AfterFunc(s.ctx, func() { _ = s.client.Close() }) // The client has been sent all that there was.
	k.port.running.Go(s.forwardRequests)
	k.port.running.Go(func() {
		s.forwardReplies(first)
		stats.sessions.Add(-1)
		stats.clients.Add(-1)
	})
}
