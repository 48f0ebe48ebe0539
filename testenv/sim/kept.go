package sim

import (
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// same holds that a replica which has all of its primary's stream has its data, too.
func (c *checker) same(r, p *server) {
	at := r.history.Offset()
	if at == p.history.Offset() && (r.data != p.data || r.history.ID() != p.history.ID()) {
		c.fail(equalData, "%s is at offset %d of the history of %s, with other data", r.addr(), at, p.addr())
	}
}

// complete holds that a replica is promoted only after it has read all that its primary had sent before it ended.
func (c *checker) complete(p *ledger.Primary) {
	if s, _ := c.f.Net.endpoints[p.Addr.String()].(*server); s != nil && s.cut > 0 {
		c.fail(nothingUnread,
			"%s was promoted with %d bytes unread that its primary had sent before it ended", s.addr(), s.cut)
	}
}

// tellMax is how long ago a server may have refused a sentinel something before that is told: what has lasted for five
// seconds is, and each new connection begins that time again.
const tellMax = 20 * time.Second

// refuses notes since when a server has refused a sentinel what it asks all the time.
func (c *checker) refuses(s *server, by endpoint) {
	k := [2]string{by.addr(), s.addr()}
	if _, ok := c.refused[k]; !ok && s.refusedWord != "MULTI" {
		c.refused[k] = c.f.Now
	}
}

// refusals holds that a sentinel tells of a server that refuses what it asks, in the log and in the history.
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

// watches tells whether a sentinel knows a server as the primary of a name, or as a replica.
func (n *node) watches(name, addr string) bool {
	a, ok := n.mon.Address(name)
	return ok && (a.String() == addr || n.knows(name, addr))
}

// tells tells whether a sentinel has said that a server refuses something.
func (n *node) tells(name, addr string) bool {
	said, _ := n.mon.Remarks(name)
	host, _, _ := strings.Cut(addr, ":")
	return slices.ContainsFunc(said, func(r monitor.Remark) bool {
		return strings.Contains(r.Text, host) && strings.Contains(r.Text, "refuses")
	})
}

// clients holds that whoever tells clients of a new primary by a script has it run at each change, and at once.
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
