package frontport

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"

	"valkey/frontport/core"
	"valkey/protocol/keep"
)

// poolShell implements core.Shell for a loop's pool.
type poolShell struct {
	loop *loop
	// turn rotates through the link numbers, to assign sessions to links round-robin.
	turn int
}

func (s *poolShell) TakesLinks() bool { return s.loop.route.takesLinks() }

func (s *poolShell) Adapts() bool { return s.loop.route.isAdapted.Load() }

func (s *poolShell) Random() uint64 { return rand.Uint64() }

func (s *poolShell) NextLinkNumber() uint32 {
	d := s.loop.dispatcher
	s.turn = (s.turn + 1) % d.linksPerLoop()
	return d.firstNumber + uint32(s.loop.index+s.turn*len(d.loops))
}

func (s *poolShell) DialLink(k *core.Link, how core.Dial) (cancel func()) {
	d, via := s.loop.dispatcher, s.loop.route
	ctx, cancel := context.WithCancel(via.ctx)
	var level keep.LinkLevel
	dial := func() (w *wire, err error) {
		w, level, err = d.dialLink(ctx, via, how)
		return w, err
	}
	name := rand.Uint64() | 1 // The runtime's generator is ChaCha8, so nobody can predict it.
	s.connect(k, dial, func(w *wire) { k.Connected(w, level, name) })
	return cancel
}

func (s *poolShell) DialOwn(o *core.OwnLink, from core.Entry) {
	d, via := s.loop.dispatcher, s.loop.route
	dial := func() (*wire, error) { return d.dialWire(via.ctx, via, core.Dial{From: from}, nil) }
	s.connect(o, dial, func(w *wire) {
		s.loop.ownLinks.add(w, o)
		o.Connected(w)
	})
}

// serverLink is a core.Link or a core.OwnLink.
type serverLink interface {
	core.Owner
	Fail(why error)
}

// connect runs dial on a new goroutine, which ends with the route at the latest. The loop then calls connected or
// k.Fail.
func (s *poolShell) connect(k serverLink, dial func() (*wire, error), connected func(*wire)) {
	l, d := s.loop, s.loop.dispatcher
	if d.ctx.Err() != nil { // The loop is closing its sessions.
		return
	}
	d.port.running.Go(func() {
		w, err := dial()
		if err != nil {
			l.post(d.ctx, func() { k.Fail(err) })
			if !errors.Is(err, context.Canceled) {
				d.port.prober.dialFailed()
			}
			return
		}
		adopt := func() {
			l.add(w, k)
			connected(w)
		}
		if !l.post(d.ctx, adopt) {
			w.Close()
		}
	})
}

func (s *poolShell) DoubtSupport() { s.loop.route.support.Store(nil) }

func (s *poolShell) IsOnThisMachine(a netip.Addr) bool { return s.loop.dispatcher.port.machine.has(a) }

func (s *poolShell) Count(m core.Metric, delta int64) {
	port := s.loop.dispatcher.port
	if m == core.Anonymous {
		port.countAnonymous(delta)
	} else {
		port.stats.pools[m].Add(delta)
	}
}

func (s *poolShell) Refusal(client netip.AddrPort, why error) []byte {
	return s.loop.dispatcher.port.refusal(client.String(), why)
}

func (s *poolShell) Abandoned(client netip.AddrPort, why error) {
	s.loop.dispatcher.port.refusals.Warn().Stringer("client", client).Err(why).
		Msg("A session cannot continue; further ones may not be logged")
}

func (s *poolShell) LosesLargePackets() {
	s.loop.dispatcher.port.refusals.Warn().Str("primary", s.loop.route.primary).
		Msg("Links keep failing while small packets pass, so sessions use those. " +
			"The path probably drops large packets; check its MTU")
}
