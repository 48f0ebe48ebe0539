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

// keeper starts the sessions of a front port with Options.KeepSessions, and deals them out to its loops.
type keeper struct {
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

func newKeeper(ctx context.Context, f *port) (*keeper, error) {
	k := &keeper{port: f, ctx: ctx, firstNumber: rand.Uint32N(1 << 30)}
	k.certificates.renew(&f.options)
	for i := range f.options.Threads {
		l, err := newLoop(k, i)
		if err != nil {
			k.close()
			return nil, err
		}
		k.loops = append(k.loops, l)
	}
	return k, nil
}

// start runs the keeper's goroutines, which end with its context and a call of wake.
func (k *keeper) start() {
	k.port.running.Go(func() { k.certificates.follow(k.ctx, &k.port.options) })
	for _, l := range k.loops {
		k.port.running.Go(func() { l.run(k.ctx) })
	}
}

func (k *keeper) wake() {
	for _, l := range k.loops {
		l.wake()
	}
}

// close ends all sessions, once the front port's goroutines have returned.
func (k *keeper) close() {
	for _, l := range k.loops {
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
func (k *keeper) admit(client net.Conn) (taken bool) {
	s := &session{address: addressOf(client.RemoteAddr()), entry: entryOf(client)}
	began := time.Now()
	err := k.port.reach(k.ctx, func(r *route, limit time.Duration) error { return k.probe(r, s.entry, limit) })
	if errors.Is(err, errNoSessions) {
		return false
	}
	waited := time.Since(began)
	client, failure := k.secure(client, &s.entry)
	if err = cmp.Or(failure, err); err == nil {
		s.client, err = newWire(client)
	}
	if err != nil {
		k.port.stats.clients.Add(-1)
		k.port.turnAway(client, err)
		return true
	}
	s.loop = k.loops[k.turn.Add(1)%uint64(len(k.loops))]
	if !s.loop.post(k.ctx, func() { s.begin(waited) }) {
		k.port.stats.clients.Add(-1)
		s.client.drop()
	}
	return true
}

// probe returns errNoSessions for a primary that keeps none. That has to be known before the client's TLS begins, as
// such a server gets it unopened.
func (k *keeper) probe(r *route, from entry, limit time.Duration) error {
	known := r.support.Load()
	if known == nil || !known.keeps && time.Since(known.askedAt) > probeEvery {
		err := k.askForSessions(r, from, limit)
		if err != nil && !errors.Is(err, errNoSessions) {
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

// secure ends the client's TLS here, if there is any, and notes in its entry whether it has shown a valid certificate.
// It returns the connection on which the client can be told of an error.
func (k *keeper) secure(client net.Conn, e *entry) (net.Conn, error) {
	config := k.certificates.toClient()
	if config == nil {
		return client, nil
	}
	ctx, stop := context.WithTimeout(k.ctx, handshakeMax)
	defer stop()
	conn := secured(client, tls.Server, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return client, err
	}
	e.certified = len(conn.ConnectionState().VerifiedChains) > 0
	return conn, nil
}
