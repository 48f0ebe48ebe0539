package frontport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"valkey/frontport/core"
)

// dispatcher turns new clients into kept sessions and distributes them over its event loops. It exists only with
// Options.KeepSessions.
type dispatcher struct {
	port *port
	// ctx ends when the front port stops.
	ctx          context.Context
	certificates *certificates
	loops        []*loop
	// turn counts admitted sessions, to assign them to loops round-robin.
	turn        atomic.Uint64
	warnOfOlder sync.Once

	// firstNumber is the lowest number given to a multiplexed link. A link's number selects the server's event loop, so
	// firstNumber is random: otherwise front ports with few links would all pick the same loops of a server.
	firstNumber uint32
	// serverLoops is the number of event loops reported by the last server that accepted a multiplexed link.
	serverLoops atomic.Int32
}

func newDispatcher(ctx context.Context, f *port, shown *certificates) (*dispatcher, error) {
	d := &dispatcher{port: f, ctx: ctx, certificates: shown, firstNumber: rand.Uint32N(1 << 28)}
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

// start launches the dispatcher's goroutines. To end them, cancel d.ctx and then call wake.
func (d *dispatcher) start() {
	for _, l := range d.loops {
		d.port.running.Go(func() { l.run(d.ctx) })
	}
}

func (d *dispatcher) wake() {
	for _, l := range d.loops {
		l.wake()
	}
}

// hasAllLinks reports whether as many links work as the loops need to reach each of the server's.
func (d *dispatcher) hasAllLinks() bool {
	return d.port.stats.pools[core.ServingLinks].Load() >= int64(len(d.loops)*d.linksPerLoop())
}

// linksPerLoop is just enough that the front port's loops together reach every event loop of the server.
func (d *dispatcher) linksPerLoop() int {
	return max((int(d.serverLoops.Load())+len(d.loops)-1)/len(d.loops), 1)
}

// drain is called once, when a drain over the given period begins.
func (d *dispatcher) drain(over time.Duration) {
	for _, l := range d.loops {
		l.post(d.ctx, func() { l.pool.Drain(over, drainGrace, rand.New(rand.NewPCG(rand.Uint64(), 0))) })
	}
}

// close ends all sessions. It must be called only after the front port's goroutines have returned.
func (d *dispatcher) close() {
	for _, l := range d.loops {
		l.close()
	}
}

// admit starts a session for a client, or turns the client away. If the primary does not support kept sessions, it
// returns false and leaves the connection untouched.
func (d *dispatcher) admit(client net.Conn) (taken bool) {
	address, from := addressOf(client.RemoteAddr()), entryOf(client)
	began, attempts := time.Now(), 0
	err := d.port.reach(d.ctx, client, func(r *route, limit time.Duration) error {
		attempts++
		return d.awaitSupport(r, from, limit)
	})
	if errors.Is(err, core.ErrNoSessions) {
		return false
	}
	waited := time.Since(began)
	if attempts == 1 { // A slow answer comes from a busy primary, which serves clients that have left.
		waited = 0
	}
	client, failure := d.secure(client, &from)
	var w *wire
	if err = cmp.Or(failure, err); err == nil {
		w, err = newWire(client)
	}
	if err != nil {
		d.port.stats.clients.Add(-1)
		d.port.turnAway(client, err)
		return true
	}
	d.begin(nil, w, address, from, waited)
	return true
}

// begin starts a client's session on the loop whose turn it is. caller is the loop that calls it, or nil.
func (d *dispatcher) begin(caller *loop, w *wire, address netip.AddrPort, from core.Entry, waited time.Duration) {
	l := d.loops[d.turn.Add(1)%uint64(len(d.loops))]
	begin := func() {
		l.add(w, nil)
		w.owner = l.pool.Admit(clientWire{w}, address, from, waited)
	}
	if l == caller {
		begin()
	} else if !l.post(d.ctx, begin) {
		d.port.stats.clients.Add(-1)
		w.Close()
	}
}

// secure terminates the client's TLS, if TLS is configured, and records in e whether the client presented a valid
// certificate. Even on failure it returns a connection, on which the error can be sent to the client.
func (d *dispatcher) secure(client net.Conn, e *core.Entry) (net.Conn, error) {
	config := d.certificates.toClient()
	if config == nil || isUnix(client.LocalAddr()) {
		return client, nil
	}
	ctx, stop := context.WithTimeout(d.ctx, handshakeMax)
	defer stop()
	conn := secured(client, tls.Server, config)
	err := conn.HandshakeContext(ctx)
	state := conn.ConnectionState()
	d.certificates.noteHandshake(&state)
	if err != nil {
		return client, err
	}
	e.Certified = len(state.VerifiedChains) > 0
	return conn, nil
}
