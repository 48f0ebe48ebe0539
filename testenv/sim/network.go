package sim

import (
	"time"

	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// endpoint is anything with an address: a server or a sentinel.
type endpoint interface {
	addr() string
	// running reports whether the process exists.
	running() bool
	// stopped reports whether the process is suspended, as by SIGSTOP.
	stopped() bool
	// serve executes a command, or a transaction, sent by the endpoint by.
	serve(by endpoint, commands [][]string) reply
	// accept registers a new incoming connection.
	accept(c *conn)
}

// reply is the answer to a command: a single text, or the items of an array or of a transaction's result.
type reply struct {
	text  string
	items []string
}

// network is the simulated network, which decides which addresses reach each other. Each cut blocks one direction.
type network struct {
	w         *virtual.World
	endpoints map[string]endpoint
	cuts      map[[2]string]bool
	// rejects holds, by sentinel and server address, the time until which their blocked path refuses connections instead
	// of dropping packets.
	rejects map[[2]string]time.Duration
	// stock lists the stock sentinels, which listen for hellos without a connection.
	stock []*stock
}

func newNetwork(w *virtual.World) *network {
	return &network{
		w: w, endpoints: map[string]endpoint{}, cuts: map[[2]string]bool{}, rejects: map[[2]string]time.Duration{},
	}
}

func (n *network) reaches(from, to string) bool { return !n.cuts[[2]string{from, to}] }

func (n *network) both(a, b string) bool { return n.reaches(a, b) && n.reaches(b, a) }

func (n *network) rejected(from, to string) bool {
	return !n.reaches(from, to) && n.w.Now < n.rejects[[2]string{from, to}]
}

func (n *network) cut(from, to string)  { n.cuts[[2]string{from, to}] = true }
func (n *network) mend(from, to string) { delete(n.cuts, [2]string{from, to}) }

// latency returns a random delay for one message.
func (n *network) latency() time.Duration {
	d := n.w.Between(50*time.Microsecond, 400*time.Microsecond)
	if n.w.Chance(200) {
		d += n.w.Between(0, 50*time.Millisecond)
	}
	return d
}

// conn is a connection from one of our sentinels (the near end) to an endpoint (the far end). As with TCP, it is
// ordered in both directions, and lost messages are retransmitted until the connection ends.
type conn struct {
	n     *network
	from  *node
	link  monitor.LinkID
	kind  monitor.Conn
	to    endpoint
	open  bool
	ended bool
	// stale means that the far end has closed the connection and the near end does not know yet.
	stale bool
	// dropped means that a firewall has forgotten the connection.
	dropped bool
	// detached means that the far end answers apart from its engine.
	detached bool
	// there is the earliest time at which the next message may reach the far end, to keep messages in order.
	there time.Duration
	// back is the earliest time at which the next message may reach the near end.
	back time.Duration
}

// stallRetry is how often a blocked message is retried.
const stallRetry = 20 * time.Millisecond

// connectTimeout is how long an unanswered connection attempt lasts.
const connectTimeout = time.Second

// dial starts to connect to addr. The sentinel from learns the outcome later, through connected or disconnected.
func (n *network) dial(from *node, link monitor.LinkID, kind monitor.Conn, addr string) *conn {
	c := &conn{n: n, from: from, link: link, kind: kind, to: n.endpoints[addr]}
	asked := n.w.Now
	var try func()
	try = func() {
		switch {
		case c.ended:
		case c.to == nil, !c.to.running() && n.both(from.addr(), addr), n.rejected(from.addr(), addr):
			c.end("connection refused")
		case n.both(from.addr(), addr):
			c.open = true
			from.connected(c)
		case n.w.Now-asked >= connectTimeout:
			c.end("timed out")
		default:
			n.w.After(stallRetry, try)
		}
	}
	n.w.After(n.latency(), try)
	return c
}

// end breaks the connection, and tells the near end.
func (c *conn) end(reason string) {
	if c.ended {
		return
	}
	c.ended = true
	c.from.disconnected(c, reason)
}

// send delivers commands to the far end, in order, and the reply back to the sentinel.
func (c *conn) send(seq uint64, commands [][]string) {
	c.there = max(c.there, c.n.w.Now+c.n.latency())
	var arrive func()
	arrive = func() {
		switch {
		case c.ended:
		case !c.n.both(c.from.addr(), c.to.addr()) || c.isUnread():
			c.there = max(c.there, c.n.w.Now+stallRetry)
			c.n.w.After(stallRetry, arrive)
		case !c.to.running() || c.stale:
			c.end("reset")
		default:
			r := c.serve(commands)
			c.deliver(func() {
				c.from.replied(c, monitor.Reply{Link: c.link, Seq: seq, Text: r.text, Items: r.items})
			})
		}
	}
	c.n.w.After(c.there-c.n.w.Now, arrive)
}

// deliver runs f at the near end, in order, as soon as the network lets a message through.
func (c *conn) deliver(f func()) {
	c.back = max(c.back, c.n.w.Now+c.n.latency())
	var arrive func()
	arrive = func() {
		switch {
		case c.ended:
		case !c.n.both(c.from.addr(), c.to.addr()):
			c.back = max(c.back, c.n.w.Now+stallRetry)
			c.n.w.After(stallRetry, arrive)
		default:
			f()
		}
	}
	c.n.w.After(c.back-c.n.w.Now, arrive)
}

// call sends commands without a connection, as the stock sentinels do, and passes the reply to the callback. The
// callback never runs if the receiver is down or does not answer in time.
func (n *network) call(from endpoint, to string, then func(reply), commands ...[]string) {
	asked := n.w.Now
	var arrive func()
	arrive = func() {
		p := n.endpoints[to]
		switch {
		case p == nil || !p.running() || n.w.Now-asked >= connectTimeout:
		case !n.both(from.addr(), to) || p.stopped():
			n.w.After(stallRetry, arrive)
		default:
			r := p.serve(from, commands)
			n.w.After(n.latency(), func() { then(r) })
		}
	}
	n.w.After(n.latency(), arrive)
}

// hear delivers a hello that was published on s to the stock sentinels that listen there.
func (n *network) hear(s *server, hello string) {
	for _, o := range n.stock {
		if o.Up && n.both(s.addr(), o.addr()) && o.watches(s.addr()) {
			n.w.After(n.latency(), func() { o.Do(func() { o.heard(hello) }) })
		}
	}
}
