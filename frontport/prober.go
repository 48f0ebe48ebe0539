package frontport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
	"valkey/protocol/outlook"
)

// prober makes the probes that a paths.Table orders. Any goroutine may call its methods.
type prober struct {
	port *port
	// ctx ends when the front port stops.
	ctx context.Context
	// unavailableSince is since when the primary has said that it does not serve, or 0. The event loops read it in each
	// turn.
	unavailableSince atomic.Int64
	// repliedAt is the next argument of paths.Table.Replied. The event loops write it without a lock.
	repliedAt atomic.Int64

	mu    sync.Mutex
	table paths.Table
	// recorded is closed and replaced when a probe of the primary ends.
	recorded chan struct{}
}

func newProber(ctx context.Context, f *port) *prober {
	random := rand.New(rand.NewPCG(rand.Uint64(), 0))
	return &prober{port: f, table: paths.Table{Random: random}, recorded: make(chan struct{}), ctx: ctx}
}

// use calls f with the table and the time, and then begins the probes that are due.
func (p *prober) use(f func(t *paths.Table, now time.Duration)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.port.now()
	p.table.Replied(time.Duration(p.repliedAt.Load()))
	f(&p.table, now)
	p.unavailableSince.Store(int64(p.table.UnavailableSince()))
	if p.ctx.Err() != nil {
		return
	}
	for _, probe := range p.table.Due(now) {
		p.port.running.Go(func() { p.record(probe, p.try(probe)) }) // The goroutine ends within four paths.ProbeMax.
	}
}

// follow is due after each change of the scene, and a few times a second.
func (p *prober) follow(scene paths.Scene) {
	p.use(func(t *paths.Table, now time.Duration) {
		t.Follow(scene, now)
		if p.port.stats.pools[core.SilentLinks].Load() > 0 { // Each slow command causes that, on all front ports at once.
			t.Doubt(paths.ProbeEvery)
		}
	})
}

// replied is due when the primary has sent something. It rarely writes, since all event loops share the value.
func (p *prober) replied(at time.Duration) {
	if at-time.Duration(p.repliedAt.Load()) >= watchEvery {
		p.repliedAt.Store(int64(at))
	}
}

// dialFailed is due when a dial of the primary has failed.
func (p *prober) dialFailed() { p.use(func(t *paths.Table, _ time.Duration) { t.DialFailed() }) }

func (p *prober) hasPrimary() (has bool) {
	p.use(func(t *paths.Table, _ time.Duration) { has = t.HasPrimary() })
	return has
}

func (p *prober) lostServers() (lost []string) {
	p.use(func(t *paths.Table, now time.Duration) { lost = t.Lost(p.port.timeouts().BusyFailover, now) })
	return lost
}

func (p *prober) reachedServers() (ages map[string]uint32) {
	p.use(func(t *paths.Table, now time.Duration) { ages = t.Reached(now) })
	return ages
}

// unavailableFor returns for how long the primary has said that it does not serve.
func (p *prober) unavailableFor() time.Duration {
	if since := time.Duration(p.unavailableSince.Load()); since != 0 {
		return p.port.now() - since
	}
	return 0
}

// refresh returns once the outcome for the primary is recent, or after refreshMax.
func (p *prober) refresh() {
	var recorded <-chan struct{}
	p.use(func(t *paths.Table, now time.Duration) {
		if t.Refresh(now) {
			recorded = p.recorded
		}
	})
	if recorded != nil {
		select {
		case <-recorded:
		case <-time.After(refreshMax):
		}
	}
}

func (p *prober) record(probe paths.Probe, o paths.Outcome) {
	isLost := false
	p.use(func(t *paths.Table, now time.Duration) {
		isLost = t.Record(probe.Address, o, now)
		if probe.IsOfPrimary {
			close(p.recorded)
			p.recorded = make(chan struct{})
		}
	})
	if isLost && p.ctx.Err() == nil {
		p.port.options.Log.Warn().Err(o.Cause).Str("server", probe.Address).Msg("A server cannot be reached from here")
	}
}

// try makes a probe. A QUIT carries only one message, so a stranded front port connects to the primary twice.
func (p *prober) try(probe paths.Probe) (o paths.Outcome) {
	tellsStranded := probe.IsStranded && probe.Asks
	if probe.IsOfPrimary || !tellsStranded {
		o = p.ask(probe, "QUIT", outlook.ServingWord)
	}
	if o.IsRejected && probe.IsOfPrimary {
		probe.IsAnonymous = true
		o.AdmitsAnonymous = p.ask(probe, "QUIT", outlook.ServingWord).Result == paths.Serving
	}
	if tellsStranded && o.Result <= paths.Unavailable {
		told := p.ask(probe, "QUIT", outlook.StrandedWord, strconv.Itoa(int(p.port.number)))
		if !probe.IsOfPrimary {
			o = told
		}
		o.IsNoted = told.IsNoted
	}
	return o
}

var errNoHandshake = errors.New("the connection was closed before the TLS handshake")

// unreached wraps the error of a probe's dial.
type unreached struct{ error }

func (e unreached) Unwrap() error { return e.error }

// call sends a request on a new connection, and returns the first line of the answer. It uses small packets, since
// clients are still served on a path that drops the full-sized ones of a TLS handshake.
func (p *prober) call(probe paths.Probe, words []string) (answer string, err error) {
	dialing, stop := context.WithTimeout(p.ctx, paths.ProbeMax)
	defer stop()
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error { return sockets.UseSmallPackets(raw) }}
	plain, err := p.port.follower.byName(dialer).Dial(dialing, probe.Address)
	if err != nil {
		return "", unreached{err}
	}
	defer context.AfterFunc(p.ctx, func() { _ = plain.Close() })() // Closing interrupts a blocked read.
	conn := plain
	defer func() {
		if probe.IsOfPrimary && errors.Is(err, os.ErrDeadlineExceeded) {
			p.port.running.Go(func() { p.awaitLateAnswer(probe, conn, plain) })
		} else {
			_ = conn.Close() // The outcome is known by now.
		}
	}()
	if !probe.Asks {
		return "", nil
	}
	_ = plain.SetDeadline(time.Now().Add(paths.ProbeMax)) // This fails only if the connection is closed.
	command := resp.AppendCommand(nil, words...)
	if !probe.UsesTLS {
		return request(plain, command)
	}
	config := p.port.follower.tls.Load()
	if probe.IsAnonymous {
		config = withoutCertificate(config)
	}
	encrypted := tls.Client(plain, config)
	conn = encrypted
	switch err := encrypted.HandshakeContext(p.ctx); {
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return "", fmt.Errorf("%w: %w", errNoHandshake, err)
	case err != nil:
		return "", err
	}
	return request(encrypted, command)
}

// awaitLateAnswer closes conn once a byte has come on plain, which carries it, or after paths.LateAnswerMax.
func (p *prober) awaitLateAnswer(probe paths.Probe, conn, plain net.Conn) {
	defer context.AfterFunc(p.ctx, func() { _ = plain.Close() })() // Closing interrupts a blocked read.
	defer conn.Close()
	_ = plain.SetDeadline(time.Now().Add(paths.LateAnswerMax)) // This fails only if the connection is closed.
	if n, _ := plain.Read(make([]byte, core.RefusalBytesMax)); n > 0 {
		p.use(func(t *paths.Table, now time.Duration) { t.AnsweredLate(probe.Address, now) })
	}
}

func (p *prober) ask(probe paths.Probe, words ...string) paths.Outcome {
	answer, err := p.call(probe, words)
	_, isUnreached := errors.AsType[unreached](err)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	_, isUnknown := errors.AsType[x509.UnknownAuthorityError](err)
	isUnverified := isInvalid || isUnknown
	hasExpired := isInvalid && invalid.Reason == x509.Expired
	passesTLSThrough := probe.UsesTLS && p.relays()
	cause, isUnavailable := strings.CutPrefix(strings.TrimSpace(answer), "+"+outlook.UnavailableWord+" ")
	switch {
	case isUnreached:
		return paths.Outcome{Result: paths.Unreachable, Cause: err}
	case errors.Is(err, os.ErrDeadlineExceeded):
		return paths.Outcome{Result: paths.Silent, Cause: err}
	case errors.Is(err, errNoHandshake) && (passesTLSThrough || p.mayBeFull(probe)):
		return paths.Outcome{Result: paths.Refusing, Cause: err, IsFull: true}
	case (isUnverified || isAlert(err)) && (!passesTLSThrough || p.port.hasUnixSocket || hasExpired):
		return paths.Outcome{Result: paths.Distrusted, Cause: err, IsRejected: !isUnverified}
	case passesTLSThrough && err != nil: // The clients have certificates and authorities of their own.
	case err != nil:
		return paths.Outcome{Result: paths.Unreachable, Cause: err}
	case isUnavailable && cause == outlook.LoadingCause:
		return paths.Outcome{Result: paths.Refusing, Cause: errors.New(cause)}
	case isUnavailable:
		return paths.Outcome{Result: paths.Unavailable, Cause: errors.New(cause)}
	case strings.HasPrefix(answer, "-"):
		if refusal := core.RefusalOf(answer); !errors.Is(refusal, core.ErrNoSessions) { // QUIT may have been renamed.
			return paths.Outcome{Result: paths.Refusing, Cause: refusal, IsFull: errors.Is(refusal, errMaxClients)}
		}
	}
	return paths.Outcome{Result: paths.Serving, IsNoted: answer == "+"+outlook.StrandedWord+"\r\n"}
}

func (p *prober) relays() bool {
	return p.port.options.SessionTLS == nil || p.port.follower.route.Load().isRelayed.Load()
}

// mayBeFull judges a primary that closes a connection before the handshake. A full server does that. So does a proxy
// whose server is gone, but then the links that there were have ended. The old server of a move has no links.
func (p *prober) mayBeFull(probe paths.Probe) bool {
	r := p.port.follower.route.Load()
	hasLostLinks := r.keepsSessions() && !r.isAdapted.Load() && p.port.stats.pools[core.ServingLinks].Load() == 0
	return probe.IsOfPrimary && !hasLostLinks
}

// isAlert reports whether the other end has broken a TLS connection off.
func isAlert(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && failure.Op == "remote error"
}
