package frontport

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontend/resp"
	"valkey/frontend/web"
	"valkey/frontport/core"
	"valkey/internal/backoff"
)

// Options are a front port's settings.
type Options struct {
	// Name is the name under which the sentinels monitor the primary.
	Name string
	Access
	// Renewed, unless nil or empty, replaces Access. It may change at any time, but must not switch TLS on or off.
	Renewed *atomic.Pointer[Access]
	// StateFolders are where the learned sentinels may be kept, the best first.
	StateFolders []string
	// PrefersLearned makes it stay with the learned fleet wherever the seeds lead.
	PrefersLearned bool
	// Continues does so only for the first seeds, since a former process serves their fleet.
	Continues bool
	// HasFleet, unless nil, is set once the sentinels have named a primary.
	HasFleet *atomic.Bool

	// Wait is how long a client may wait for a primary before it is turned away.
	Wait time.Duration
	// WaitIsSet means that the operator chose Wait. Otherwise the sentinels' settings may change it; see
	// core.Fleet.Timeouts.
	WaitIsSet bool
	// Linger replaces the default of core.Timeouts.Linger, unless it is 0.
	Linger time.Duration
	// Waiters are the clients that wait out an outage.
	Waiters core.Waiters
	// MaxClients limits the number of clients, including those that are waiting for a primary. It applies to
	// each port.
	MaxClients int
	// MaxLinks replaces the default of core.Pool.MaxLinks, unless it is 0.
	MaxLinks int
	// Threads is the number of event loops that forward traffic.
	Threads int
	Log     zerolog.Logger

	KeepSessions bool
	// Cluster, unless nil, adds a port for each further shard of the cluster that Name belongs to.
	Cluster *ClusterOptions
	// HTTP serves health checks and metrics. It is nil if they are disabled.
	HTTP *web.Server

	// Standby, unless nil, is called once the sentinels have named each primary. No connection is accepted before
	// it returns, and none at all if it reports false.
	Standby func() bool
	// Orders delivers Retire and Drain. If it is nil, only the context stops the front port.
	Orders <-chan Order
	// DrainOver is the period over which a drain spreads the closing of connections.
	DrainOver time.Duration
}

// port forwards the clients of one TCP port, and of the Unix socket, to one primary.
type port struct {
	// ctx ends when the front port stops.
	ctx     context.Context
	options Options
	// id and number, the TCP port for clients or 0, name this process in reports.
	id     uint64
	number uint16
	// hasUnixSocket is set if clients may come that way. With TLS, they all use the front port's certificate.
	hasUnixSocket bool
	// cluster is nil without Options.Cluster. distance is this port's from the first, and isClosed is set while it has a
	// shard and cannot listen.
	cluster  *cluster
	distance int
	isClosed atomic.Bool

	listeners []net.Listener
	accepting sync.WaitGroup
	// started is the origin of the times that the pure cores get.
	started  time.Time
	follower *follower
	prober   *prober
	machine  machine
	relays   []*relay
	// turn counts relayed clients, to assign them to relays round-robin.
	turn atomic.Uint64
	// dispatcher is nil unless Options.KeepSessions is set.
	dispatcher *dispatcher
	stats      *stats
	// lingering counts the clients that were turned away and whose connections are still open.
	lingering atomic.Int64
	refusals  zerolog.Logger
	running   sync.WaitGroup
	// stopping makes /ready fail. It is set when a drain begins, unless another process has taken over the listeners.
	stopping atomic.Bool
	// isFormer is set once another process has taken over the listeners.
	isFormer atomic.Bool
}

func (f *port) now() time.Duration { return time.Since(f.started) }

func (f *port) timeouts() *core.Timeouts { return f.follower.timeouts.Load() }

// open makes the parts of the port, which end with ctx.
func (f *port) open(ctx context.Context, shown *certificates) (err error) {
	f.ctx = ctx
	f.prober = newProber(ctx, f)
	defer func() {
		if err != nil {
			f.closeRelays()
		}
	}()
	for range f.options.Threads {
		r, err := newRelay(f)
		if err != nil {
			return err
		}
		f.relays = append(f.relays, r)
	}
	f.follower = newFollower(ctx, f, func(old *route) {
		if old.primary != "" {
			f.stats.switches.Add(1)
		}
		f.wakeLoops()
	})
	if f.options.KeepSessions {
		if f.dispatcher, err = newDispatcher(ctx, f, shown); err != nil {
			f.follower.links.Close()
		}
	}
	return err
}

// start launches the port's goroutines, each of which ends with its context.
func (f *port) start() {
	if f.dispatcher != nil {
		f.dispatcher.start()
	}
	f.running.Go(func() { f.follower.run(f.ctx) })
	f.running.Go(func() { f.follower.memory.run(f.ctx) })
	for _, r := range f.relays {
		f.running.Go(func() { r.run(f.ctx) })
	}
}

// close waits for the port's goroutines, and closes all connections. Its context must have ended.
func (f *port) close() {
	f.wakeLoops()
	f.running.Wait()
	if f.dispatcher != nil {
		f.dispatcher.close()
	}
	f.closeRelays()
}

func (f *port) closeRelays() {
	for _, r := range f.relays {
		r.close()
	}
}

// beginAccepting takes clients from the listeners until stopAccepting.
func (f *port) beginAccepting(listeners []net.Listener) {
	f.listeners = listeners
	for _, l := range listeners {
		if f.dispatcher == nil || !f.dispatcher.openAcceptor(l) {
			f.accepting.Go(func() { f.accept(f.ctx, l) }) // The goroutine ends when its listener is closed.
		}
	}
}

// stopAccepting closes the listeners. From then on the number of clients only falls.
func (f *port) stopAccepting() {
	closeAll(f.listeners)
	if f.dispatcher != nil {
		f.dispatcher.closeAcceptors()
	}
	f.accepting.Wait()
}

func (f *port) maxClients() int64 {
	if f.cluster != nil {
		return f.cluster.maxClientsOf(f)
	}
	return int64(f.options.MaxClients)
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
			f.warnOfAccept(err)
			<-time.After(acceptPause)
		default:
			f.welcome(ctx, client)
		}
	}
}

func (f *port) warnOfAccept(err error) { f.refusals.Warn().Err(err).Msg("A client cannot be accepted") }

// seat counts a new client, unless there are Options.MaxClients already.
func (f *port) seat() bool {
	if f.stats.clients.Add(1) > f.maxClients() {
		f.stats.clients.Add(-1)
		return false
	}
	f.stats.hasServed.Store(true)
	return true
}

// welcome starts a goroutine that admits a new client or turns it away. It ends within the wait plus core.LingerMax,
// unless it goes on to relay.encrypt.
func (f *port) welcome(ctx context.Context, client net.Conn) {
	if f.seat() {
		f.running.Go(func() { f.admit(ctx, client) })
	} else {
		f.running.Go(func() { f.turnAway(client, errMaxClients) })
	}
}

// admit hands a new client to the dispatcher if sessions are kept. Otherwise it dials the primary and hands both
// connections to a relay, or turns the client away if that fails.
func (f *port) admit(ctx context.Context, client net.Conn) {
	if f.dispatcher != nil && f.dispatcher.admit(client) {
		return
	}
	var server net.Conn
	var via *route
	err := f.reach(ctx, client, func(r *route, limit time.Duration) (err error) {
		via = r
		server, err = f.dial(r.ctx, r, core.Dial{From: entryOf(client)}, min(limit, dialMax))
		if err == nil && hasRepeated(server) && hasLeft(client) { // TCP's second attempt has just beaten dialMax.
			return errors.Join(errNoAnswer, server.Close())
		}
		return err
	})
	if err == nil {
		err = f.relays[f.turn.Add(1)%uint64(len(f.relays))].forward(client, server, via)
	}
	if err != nil {
		f.stats.clients.Add(-1)
		f.turnAway(client, err)
	}
}

// reach calls connect with the current route until it succeeds, fails for good, or the wait has passed. It waits
// and retries while no primary is known or the known one does not answer. A client that hangs up in that wait is
// refused, since it may have timed out and be sending its requests again.
func (f *port) reach(ctx context.Context, client net.Conn, connect func(r *route, limit time.Duration) error) error {
	pause := core.DialPause
	began := time.Now()
	for {
		r := f.follower.route.Load()
		t := f.timeouts() // A client may have come before the first answer of a sentinel.
		if r.hangsUp {
			return errHangsUp
		}
		why := r.why
		if r.primary != "" {
			err := connect(r, max(core.DialPause, t.Wait-time.Since(began)))
			if core.IsFinal(err) {
				return err
			}
			why = err.Error()
			f.prober.dialFailed()
		}
		onSocket(client, widenWindow)
		select {
		case <-r.ctx.Done():
			if ctx.Err() != nil {
				return errStopping
			}
		case <-time.After(pause):
			pause = backoff.Next(pause, core.DialPause, t.Retry)
		case <-time.After(t.Wait - time.Since(began)):
			return core.ErrNoPrimary(f.follower.name(), t.Wait, why)
		}
		if hasLeft(client) {
			return core.ErrNoPrimary(f.follower.name(), time.Since(began).Round(time.Millisecond), why)
		}
	}
}

// turnAway tells a client why it is not forwarded, and closes its connection. A socket that is closed with unread input
// is reset, which may destroy the reply. So the input is discarded for a moment first.
func (f *port) turnAway(client net.Conn, why error) {
	defer client.Close()
	if errors.Is(why, errHangsUp) {
		<-time.After(hangUpPause)
		return
	}
	_ = client.SetDeadline(time.Now().Add(core.LingerMax)) // This fails only if the client has gone.
	_, err := client.Write(f.refusal(addressOf(client.RemoteAddr()).String(), why))
	defer f.lingering.Add(-1)
	if f.lingering.Add(1) <= lingeringMax && err == nil && client.(halfCloser).CloseWrite() == nil {
		_, _ = io.Copy(io.Discard, client) // EOF, a timeout and an error all mean that it is time to close.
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
