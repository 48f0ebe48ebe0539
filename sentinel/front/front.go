package front

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"valkey/frontend/resp"
	"valkey/frontend/web"
)

// Address is where a sentinel listens.
type Address struct {
	Host string
	Port int
}

func (a Address) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Options are a front port's settings.
type Options struct {
	Name           string // of the primary
	Sentinels      []Address
	User, Password string // for the sentinels; "" for none
	// TLS, unless nil, gives the configuration for each new connection to a sentinel. With an error it gives the last
	// one that was good.
	TLS func() (*tls.Config, error)

	Wait       time.Duration // for a primary, before a new client is turned away
	WaitIsSet  bool          // The operator has chosen Wait, so it holds for covered sessions too.
	MaxClients int           // waiting ones included
	Threads    int           // that copy bytes
	Log        zerolog.Logger

	KeepSessions bool
	SessionTLS   *SessionTLS // It is nil if clients and servers use no TLS.
	HTTP         *web.Server // It is nil without health checks and metrics.

	// Standby, unless nil, is called once the sentinels have named a primary. No connection is accepted before it
	// returns, and none at all if it reports false.
	Standby   func() bool
	Orders    <-chan Order  // It is nil if only the context ends the front port.
	DrainOver time.Duration // A drain spreads the ends of the connections over this time.
}

// port is a running front port.
type port struct {
	options    Options
	follower   *follower
	relays     []*relay
	turn       atomic.Uint64 // picks the next relay
	dispatcher *dispatcher   // It is nil unless sessions are kept.
	stats      *stats
	lingering  atomic.Int64 // This many were turned away and are not closed yet.
	refusals   zerolog.Logger
	running    sync.WaitGroup
	stopping   atomic.Bool // A drain has begun, and no other process has taken the listeners.
}

// coveredWait is Options.Wait for a session with receipts, which by default outlasts the detection of a crash.
func (f *port) coveredWait() time.Duration {
	if f.options.WaitIsSet {
		return f.options.Wait
	}
	return max(f.options.Wait, time.Duration(f.follower.downAfter.Load())+failoverAllowance)
}

// Serve forwards the clients of the listeners until ctx ends, or until an Order has been carried out. It closes the
// listeners and all connections.
func Serve(ctx context.Context, o Options, listeners ...net.Listener) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	f := &port{options: o, stats: new(stats), refusals: o.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: logEvery})}
	f.fitFileLimit()
	defer func() {
		for _, r := range f.relays {
			r.close()
		}
	}()
	for range o.Threads {
		r, err := newRelay(func() { f.stats.clients.Add(-1) })
		if err != nil {
			return err
		}
		f.relays = append(f.relays, r)
	}
	f.follower = newFollower(ctx, &f.options, func(old *route) {
		if old.primary != "" {
			f.stats.switches.Add(1)
		}
		f.wakeLoops()
	})
	if o.KeepSessions {
		var err error
		if f.dispatcher, err = newDispatcher(ctx, f); err != nil {
			f.follower.links.Close()
			return err
		}
		defer f.dispatcher.close()
		f.dispatcher.start()
	}
	// Each of these ends with ctx.
	f.running.Go(func() { f.follower.run(ctx) })
	for _, r := range f.relays {
		f.running.Go(func() { r.run(ctx) })
	}
	if o.Standby == nil || f.awaitPrimary(ctx) && o.Standby() {
		f.live(ctx, listeners)
	}
	stop()
	closeAll(listeners)
	f.wakeLoops()
	f.running.Wait()
	return nil
}

// fitFileLimit lowers MaxClients to what the descriptors allow. The Go runtime has raised their limit already.
func (f *port) fitFileLimit() {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) == nil && limit.Cur < uint64(2*f.options.MaxClients+reservedFiles) {
		f.options.MaxClients = max(1, (int(limit.Cur)-reservedFiles)/2)
		f.options.Log.Warn().Int("maxclients", f.options.MaxClients).Uint64("open_files", limit.Cur).
			Msg("The limit on open files lowers maxclients; raise it with ulimit -n or LimitNOFILE")
	}
}

func (f *port) wakeLoops() {
	for _, r := range f.relays {
		r.wake()
	}
	if f.dispatcher != nil {
		f.dispatcher.wake()
	}
}

// accept takes clients until the listener is closed.
func (f *port) accept(ctx context.Context, l net.Listener) {
	for ctx.Err() == nil {
		client, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			f.refusals.Warn().Err(err).Msg("A client cannot be accepted")
			<-time.After(acceptPause)
		case f.stats.clients.Add(1) > int64(f.options.MaxClients):
			f.stats.clients.Add(-1)
			f.running.Go(func() { f.turnAway(client, errMaxClients) }) // for lingerMax at most
		default:
			f.running.Go(func() { f.admit(ctx, client) }) // for Options.Wait and lingerMax at most
		}
	}
}

// admit hands a client to the dispatcher, or with its connection to the primary to a relay, or turns it away.
func (f *port) admit(ctx context.Context, client net.Conn) {
	if f.dispatcher != nil && f.dispatcher.admit(client) {
		return
	}
	var server net.Conn
	var via *route
	err := f.reach(ctx, func(r *route, limit time.Duration) (err error) {
		via = r
		server, err = dial(r, entryOf(client), limit)
		return err
	})
	if err == nil {
		err = f.relays[f.turn.Add(1)%uint64(len(f.relays))].adopt(client, server, via)
	}
	if err != nil {
		f.stats.clients.Add(-1)
		f.turnAway(client, err)
	}
}

// reach connects to the primary on behalf of a client. It waits while none is known or the known one does not answer.
func (f *port) reach(ctx context.Context, connect func(r *route, limit time.Duration) error) error {
	patience := time.NewTimer(f.options.Wait)
	pause := dialPause
	began := time.Now()
	defer patience.Stop()
	for {
		r := f.follower.route.Load()
		why := r.why
		if r.primary != "" {
			err := connect(r, min(dialMax, max(dialPause, f.options.Wait-time.Since(began))))
			if isFinal(err) {
				return err
			}
			why = err.Error()
		}
		select {
		case <-r.ctx.Done():
			if ctx.Err() != nil {
				return errStopping
			}
		case <-time.After(pause):
			pause = min(2*pause, askPeriod)
		case <-patience.C:
			return errNoPrimary(f.options.Name, f.options.Wait, why)
		}
	}
}

// turnAway tells a client why it is not forwarded, and closes its connection. A socket that is closed with unread input
// is reset, which may destroy the reply. So the input is discarded for a moment first.
func (f *port) turnAway(client net.Conn, why error) {
	defer client.Close()
	_ = client.SetDeadline(time.Now().Add(lingerMax)) // it fails only if the client has gone
	_, err := client.Write(f.refusal(client.RemoteAddr().String(), why))
	defer f.lingering.Add(-1)
	if f.lingering.Add(1) <= lingeringMax && err == nil && client.(halfCloser).CloseWrite() == nil {
		_, _ = io.Copy(io.Discard, client) // any end will do
	}
}

// refusal counts and logs a client that is turned away, and returns the reply that tells it why.
func (f *port) refusal(client string, why error) []byte {
	f.stats.refused.Add(1)
	text, ok := errors.AsType[resp.Error](why)
	if !ok {
		text = errFailed(why)
	}
	f.refusals.Warn().Str("client", client).Str("reply", string(text)).
		Msg("A client is turned away; further ones may not be logged")
	var w resp.Writer
	w.Error(string(text))
	return w.Buf
}
