package sim

import (
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// same checks that replica r, once it has all of the stream of its primary p, also has the same data.
func (c *checker) same(r, p *server) {
	at := r.history.Offset()
	if at == p.history.Offset() && (r.data != p.data || r.history.ID() != p.history.ID()) {
		c.fail(equalData, "%s is at offset %d of the history of %s, with other data", r.addr(), at, p.addr())
	}
}

// complete checks that a replica is promoted only after it has read all that its primary sent before dying.
func (c *checker) complete(p *ledger.Primary) {
	if s, _ := c.f.Net.endpoints[p.Addr.String()].(*server); s != nil && s.cut > 0 {
		c.fail(nothingUnread,
			"%s was promoted with %d bytes unread that its primary had sent before it ended", s.addr(), s.cut)
	}
}

// tellMax is how long a server may refuse a sentinel's commands before the sentinel must report it. A refusal is
// reported after five seconds, but each new connection restarts that time.
const tellMax = 20 * time.Second

// refuses records when s began to refuse a command that a sentinel (by) sends periodically. It ignores MULTI, which is
// not periodic.
func (c *checker) refuses(s *server, by endpoint) {
	k := [2]string{by.addr(), s.addr()}
	if _, ok := c.refused[k]; !ok && s.refusedWord != "MULTI" {
		c.refused[k] = c.f.Now
	}
}

// refusals checks that when a server keeps refusing a sentinel's commands, the sentinel reports that in its log and its
// history.
func (c *checker) refusals() {
	for _, n := range c.f.Nodes {
		for i, s := range c.f.Servers {
			p, k := name(i/(1+c.f.Shape.Replicas)), [2]string{n.addr(), s.addr()}
			there := n.Alive() && !n.Stopped && n.stock == nil && s.up && !s.frozen && c.f.Net.both(n.addr(), s.addr())
			since, refused := c.refused[k]
			switch {
			case !refused:
			case !there, c.f.Now >= s.refusedTill, s.refusedWord == "MULTI", !n.watches(p, s.addr()),
				since < max(n.startedAt, s.bornAt):
				delete(c.refused, k)
			case c.f.Now-since >= tellMax && !n.tells(p, s.addr()):
				c.fail(refusalsTold, "%s refuses %q of %s since %.3f, and that is told nowhere", s.addr(), s.refusedWord, n.addr(),
					since.Seconds())
			}
		}
	}
}

// watches reports whether the sentinel knows addr as the primary called name, or as one of its replicas.
func (n *node) watches(name, addr string) bool {
	a, ok := n.mon.Address(name)
	return ok && (a.String() == addr || n.knows(name, addr))
}

// tells reports whether the sentinel has reported that the server at addr refuses a command.
func (n *node) tells(name, addr string) bool {
	said, _ := n.mon.Remarks(name)
	host, _, _ := strings.Cut(addr, ":")
	return slices.ContainsFunc(said, func(r monitor.Remark) bool {
		return strings.Contains(r.Text, host) && strings.Contains(r.Text, "refuses")
	})
}

// clients checks that a sentinel with a client-reconfig-script runs it at once whenever the address that it answers
// changes.
func (c *checker) clients(n *node, actions []monitor.Action) {
	for name, was := range n.shown {
		now, watched := n.mon.Address(name)
		switch {
		case !watched:
			delete(n.shown, name)
		case now != was:
			n.shown[name] = now
			if !slices.ContainsFunc(actions, func(a monitor.Action) bool {
				s, ok := a.(monitor.Script)
				return ok && s.Reconfig && s.Args[0] == name && s.Args[5]+":"+s.Args[6] == now.String()
			}) {
				c.fail(clientsTold, "%s answers %s for %s after %s, and no script tells clients", n.addr(), now, name, was)
			}
		}
	}
}
