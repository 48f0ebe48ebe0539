package sim

import (
	"errors"
	"net/netip"
	"slices"
	"time"

	"valkey/frontend/timers"
	"valkey/frontport/core"
)

// frontPort is the event loop around the real sessions of a front port, and their core.Shell. It runs on a sentinel's
// machine, and connects to the primary that this sentinel names.
type frontPort struct {
	k        *keptSessions
	pool     *core.Pool
	sentinel *node
	named    *server
	clients  []*clientSocket
	flows    []*linkFlow
	metrics  [core.MetricCount]int64

	// cutTill is the time until which the port reaches no server.
	cutTill time.Duration
	// slowTill is the time until which its links carry only a few bytes per tick.
	slowTill time.Duration
	// stalledTill is the time until which its process does not run.
	stalledTill time.Duration
}

func newFrontPort(k *keptSessions, sentinel *node) *frontPort {
	p := &frontPort{k: k, sentinel: sentinel}
	p.pool = core.NewPool(p, name(0))
	p.follow(timers.Settings{DownAfter: k.f.Shape.DownAfter, RecoverWithin: k.f.Shape.RecoverWithin})
	p.pool.Now = k.f.Now + 1
	p.pool.Reroute(errors.New("no sentinel has answered"))
	return p
}

// follow sets the timeouts. The wait outlasts every outage, so that time excuses no closed session.
func (p *frontPort) follow(settings timers.Settings) {
	p.pool.Timeouts = core.Fleet{Settings: settings, IsStrict: true}.Timeouts(24*time.Hour, true)
}

// accept connects a new client. Its id travels to the servers as its port.
func (p *frontPort) accept(pops bool) *clientSocket {
	k := p.k
	client := &keptClient{k: k, id: len(k.clients), firstRun: len(k.runs), footings: map[recoveryPointID]footing{}}
	k.clients = append(k.clients, client)
	c := &clientSocket{client: client, pops: pops}
	c.session = p.pool.Admit(c, netip.AddrPortFrom(netip.IPv6Loopback(), uint16(client.id)), core.Entry{}, 0)
	return c
}

func (p *frontPort) reaches(s *server) bool {
	return p.k.f.Now >= p.cutTill && p.k.f.Net.both(p.sentinel.addr(), s.addr())
}

// moment is one turn of the event loop.
func (p *frontPort) moment() {
	f := p.k.f
	if f.Now < p.stalledTill {
		return
	}
	p.pool.Now = f.Now + 1
	if !p.k.calm {
		p.suffer()
	}
	if f.Chance(4) && p.sentinel.Alive() {
		named, _ := f.Net.endpoints[f.answer(p.sentinel, 0)].(*server)
		if named != p.named && slices.Contains(f.Servers, named) {
			p.named = named
			p.pool.Reroute(nil)
		}
	}
	for _, w := range p.flows {
		w.serveFront()
	}
	p.flows = slices.DeleteFunc(p.flows, func(w *linkFlow) bool { return w.frontHasClosed })
	for i, c := range p.clients {
		c.serve()
		if c.hasLeft {
			p.clients[i] = p.accept(c.pops)
		}
	}
	p.pool.EndTurn()
}

// suffer occasionally injects a fault into the port. A link is most likely to break during a session's handshake.
func (p *frontPort) suffer() {
	f := p.k.f
	switch n := f.Rand.IntN(4000); {
	case n == 0:
		p.cutTill = f.Now + f.Between(0, 8*time.Second)
	case n == 1:
		p.slowTill = f.Now + f.Between(0, 4*time.Second)
	case n == 2:
		p.clients[f.Rand.IntN(len(p.clients))].hasLeft = true
	case n == 3:
		p.stalledTill = f.Now + f.Between(0, 2*time.Second)
	case len(p.flows) == 0:
	case n == 4:
		p.flows[f.Rand.IntN(len(p.flows))].loss = losses[f.Rand.IntN(len(losses))]
	case n < 10, n < 100 && p.metrics[core.Detached] > 0:
		p.flows[f.Rand.IntN(len(p.flows))].isReset = true
	}
}

func (p *frontPort) DialLink(link *core.Link, how core.Dial) (cancel func()) {
	w := &linkFlow{port: p, link: link, to: p.named, dialedAt: p.k.f.Now, hasSmallPackets: how.SmallPackets}
	p.flows = append(p.flows, w)
	return w.Close
}

func (p *frontPort) Adapts() bool   { return false }
func (p *frontPort) Random() uint64 { return 0 }

func (p *frontPort) DialOwn(*core.OwnLink, core.Entry) {
	panic("BUG: every simulated server takes links")
}
func (p *frontPort) DoubtSupport() { panic("BUG: every simulated server keeps sessions") }

func (p *frontPort) LosesLargePackets() { p.k.f.Logf("a front port keeps to small packets") }

func (p *frontPort) IsOnThisMachine(netip.Addr) bool  { return false }
func (p *frontPort) TakesLinks() bool                 { return true }
func (p *frontPort) NextLinkNumber() uint32           { return 0 }
func (p *frontPort) Count(m core.Metric, delta int64) { p.metrics[m] += delta }

func (p *frontPort) Refusal(address netip.AddrPort, why error) []byte {
	p.k.f.check.fail(staysOpen, "client %d is turned away: %v", address.Port(), why)
	return nil
}

func (p *frontPort) Abandoned(address netip.AddrPort, why error) {
	c := p.k.clients[address.Port()]
	p.k.f.Logf("client %d cannot continue: %v", c.id, why)
	if errors.Is(why, core.ErrSuspect) {
		c.excuse = twoCrashes.when(len(c.pending) > 0 && c.pending[0].crashes >= 2)
	}
}

// clientSocket is the front port's end of a client's connection. It implements core.Client.
type clientSocket struct {
	client  *keptClient
	session *core.Session
	// pops selects a mix of requests with blocking pops.
	pops  bool
	input []byte
	// hasLeft is set once the client has reset the connection.
	hasLeft  bool
	isClosed bool
}

func (c *clientSocket) serve() {
	c.input = append(c.input, c.client.send(c.pops)...)
	if !c.isClosed && (len(c.input) > 0 || c.hasLeft) {
		c.session.Serve(true)
	}
}

func (c *clientSocket) Read(limit int) ([]byte, error) {
	if c.hasLeft {
		return nil, errReset
	}
	return shift(&c.input, min(limit, len(c.input))), nil
}

func (c *clientSocket) Write(b []byte) {
	if !c.hasLeft {
		c.client.receive(b)
	}
}

func (c *clientSocket) EndOutput() {
	if !c.hasLeft {
		c.hasLeft = true
		c.client.closed()
	}
}

func (c *clientSocket) Close() {
	c.EndOutput()
	c.isClosed = true
}

func (c *clientSocket) Fail()           { c.EndOutput() }
func (c *clientSocket) HasFailed() bool { return c.hasLeft }
func (c *clientSocket) HasHungUp() bool { return c.hasLeft }
func (c *clientSocket) Unsent() int     { return 0 }
func (c *clientSocket) Watch(bool)      {}
func (c *clientSocket) WidenWindow()    {}
