package front

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// dispatcher starts the sessions of a front port with Options.KeepSessions, and deals them out to its loops.
type dispatcher struct {
	port         *port
	ctx          context.Context // It ends with the front port.
	certificates certificates
	loops        []*loop
	turn         atomic.Uint64 // It picks the next loop.
	warnOfOlder  sync.Once

	// Links are numbered from firstNumber on. It is random, so that front ports with few links do not all pick the
	// same loops of a server.
	firstNumber uint32
	serverLoops atomic.Int32 // The last server that has accepted a link has so many event loops.
}

func newDispatcher(ctx context.Context, f *port) (*dispatcher, error) {
	d := &dispatcher{port: f, ctx: ctx, firstNumber: rand.Uint32N(1 << 30)}
	d.certificates.renew(&f.options)
	for i := range f.options.Threads {
		l, err := newLoop(d, i)
		if err != nil {
			d.close()
			return nil, err
		}
		d.loops = append(d.loops, l)
	}
	return d, nil
}

// start runs the dispatcher's goroutines, which end with its context and a call of wake.
func (d *dispatcher) start() {
	d.port.running.Go(func() { d.certificates.follow(d.ctx, &d.port.options) })
	for _, l := range d.loops {
		d.port.running.Go(func() { l.run(d.ctx) })
	}
}

func (d *dispatcher) wake() {
	for _, l := range d.loops {
		l.wake()
	}
}

// close ends all sessions, once the front port's goroutines have returned.
func (d *dispatcher) close() {
	for _, l := range d.loops {
		l.close()
	}
}

// support is what is known of a route's primary.
type support struct {
	keeps   bool // It keeps sessions.
	askedAt time.Time
}

// admit starts a session for a client. It reports false, and leaves the connection untouched, if the primary keeps no
// sessions.
func (d *dispatcher) admit(client net.Conn) (taken bool) {
	s := &session{address: addressOf(client.RemoteAddr()), entry: entryOf(client)}
	began := time.Now()
	err := d.port.reach(d.ctx, func(r *route, limit time.Duration) error { return d.probe(r, s.entry, limit) })
	if errors.Is(err, errNoSessions) {
		return false
	}
	waited := time.Since(began)
	client, failure := d.secure(client, &s.entry)
	if err = cmp.Or(failure, err); err == nil {
		s.client, err = newWire(client)
	}
	if err != nil {
		d.port.stats.clients.Add(-1)
		d.port.turnAway(client, err)
		return true
	}
	s.loop = d.loops[d.turn.Add(1)%uint64(len(d.loops))]
	if !s.loop.post(d.ctx, func() { s.begin(waited) }) {
		d.port.stats.clients.Add(-1)
		s.client.drop()
	}
	return true
}

// probe returns errNoSessions for a primary that keeps none. That has to be known before the client's TLS begins, as
// such a server gets it unopened.
func (d *dispatcher) probe(r *route, from entry, limit time.Duration) error {
	known := r.support.Load()
	if known == nil || !known.keeps && time.Since(known.askedAt) > probeEvery {
		err := d.askForSessions(r, from, limit)
		if err != nil && !errors.Is(err, errNoSessions) {
			return err
		}
		known = &support{keeps: err == nil, askedAt: time.Now()}
		r.support.Store(known)
	}
	if known.keeps {
		return nil
	}
	d.warnOfOlder.Do(func() {
		d.port.options.Log.Warn().Str("primary", r.primary).
			Msg("The primary keeps no sessions, as it is Valkey or an earlier release; a failover closes its connections")
	})
	return errNoSessions
}

// secure ends the client's TLS here, if there is any, and notes in its entry whether it has shown a valid certificate.
// It returns the connection on which the client can be told of an error.
func (d *dispatcher) secure(client net.Conn, e *entry) (net.Conn, error) {
	config := d.certificates.toClient()
	if config == nil {
		return client, nil
	}
	ctx, stop := context.WithTimeout(d.ctx, handshakeMax)
	defer stop()
	conn := secured(client, tls.Server, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return client, err
	}
	e.certified = len(conn.ConnectionState().VerifiedChains) > 0
	return conn, nil
}
