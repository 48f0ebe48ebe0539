package sim

import (
	"time"

	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// endpoint is anything with an address: a server or a sentinel.
type endpoint interface {
	addr() string
	running() bool // its process is there
	stopped() bool // suspended, as by SIGSTOP
	// serve executes a command, or a transaction, that comes from another place.
	serve(by endpoint, commands [][]string) reply
	// accept keeps a connection to it that is made.
	accept(c *conn)
}

// reply is what comes back: a text, or the parts of an array or of a transaction.
type reply struct {
	text  string
	items []string
}

// network says who reaches whom. Cuts are one-way.
type network struct {
	w         *virtual.World
	endpoints map[string]endpoint
	cuts      map[[2]string]bool
	rejects   map[[2]string]time.Duration // until when a cut from a sentinel to a server refuses connections
	stock     []*stock                    // that listen for hellos
}

func (n *network) reaches(from, to string) bool { return !n.cuts[[2]string{from, to}] }

func (n *network) both(a, b string) bool { return n.reaches(a, b) && n.reaches(b, a) }

func (n *network) rejected(from, to string) bool {
	return !n.reaches(from, to) && n.w.Now < n.rejects[[2]string{from, to}]
}

func (n *network) cut(from, to string)  { n.cuts[[2]string{from, to}] = true }
func (n *network) mend(from, to string) { delete(n.cuts, [2]string{from, to}) }

// latency is the time that a message takes.
func (n *network) latency() time.Duration {
	d := n.w.Between(50*time.Microsecond, 400*time.Microsecond)
	if n.w.Chance(200) {
		d += n.w.Between(0, 50*time.Millisecond)
	}
	return d
}

// conn is one connection of a sentinel to a place: ordered both ways, as TCP is; lost messages are sent again until the
// connection is given up.
type conn struct {
	n     *network
	from  *node
	link  monitor.LinkID
	kind  monitor.Conn
	to    endpoint
	open  bool
	ended bool
	stale bool          // the far end has closed it, unknown to the near end
	there time.Duration // no earlier arrival at the far end
	back  time.Duration // no earlier arrival at the near end
}

// stallRetry is how often a message tries again to get through.
const stallRetry = 20 * time.Millisecond

// connectTimeout is when a connection that nobody answers is given up.
const connectTimeout = time.Second

// dial makes a connection.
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

// send takes commands to the far end, in order.
func (c *conn) send(seq uint64, commands [][]string) {
	c.there = max(c.there, c.n.w.Now+c.n.latency())
	var arrive func()
	arrive = func() {
		switch {
		case c.ended:
		case !c.n.both(c.from.addr(), c.to.addr()) || c.to.stopped():
			c.there = max(c.there, c.n.w.Now+stallRetry)
			c.n.w.After(stallRetry, arrive)
		case !c.to.running() || c.stale:
			c.end("reset")
		default:
			r := c.to.serve(c.from, commands)
			c.deliver(func() {
				c.from.replied(c, monitor.Reply{Link: c.link, Seq: seq, Text: r.text, Items: r.items})
			})
		}
	}
	c.n.w.After(c.there-c.n.w.Now, arrive)
}

// deliver has something happen at the near end when it can.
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

// call takes a command from a place that keeps no connections to another, and gives what comes back. Nothing does from
// a place that is not there, or does not answer in time.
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

// hear gives a hello that was published on a server to the stock sentinels that listen there.
func (n *network) hear(s *server, hello string) {
	for _, o := range n.stock {
		if o.Up && n.both(s.addr(), o.addr()) && o.watches(s.addr()) {
			n.w.After(n.latency(), func() { o.Do(func() { o.heard(hello) }) })
		}
	}
}
