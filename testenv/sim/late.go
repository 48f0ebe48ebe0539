package sim

import (
	"cmp"
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
)

// deposed is a server that a group has put another in place of.
type deposed struct {
	name    string
	group   core.GroupID
	ref     ledger.Ref // changes when all members have removed the primary, and one monitors it again
	epoch   ledger.Epoch
	since   time.Duration
	history string                  // that the new primary went on from
	contact map[*node]time.Duration // since when a sentinel that could order it has reached it, and the leader
}

// correctMax is how long a deposed server that is reached may take writes: 100 ms, and as much for each message that is
// lost on the way to the group's word, of which there may be two.
const correctMax = 350 * time.Millisecond

// promoteAgain is how long a sentinel waits before it repeats an order.
const promoteAgain = time.Second

// depose notes that an entry has put another server in the place of one.
func (c *checker) depose(of era, p *ledger.Primary) {
	history := ""
	if s, _ := c.f.Net.endpoints[p.Addr.String()].(*server); s != nil {
		history, _ = s.history.Second()
	}
	c.deposed[p.Failover.From.String()] = &deposed{
		name: of.name, group: of.group, ref: p.Ref, epoch: p.ConfigEpoch, history: history,
		since: c.f.Now, contact: map[*node]time.Duration{},
	}
}

// reach notes since when each deposed server has been in reach of a sentinel that may order it.
func (c *checker) reach() {
	for at, d := range c.deposed {
		s, _ := c.f.Net.endpoints[at].(*server)
		if s == nil || c.now[d.name].String() == at || s.primary != "" {
			delete(c.deposed, at) // it is the primary again, or has learned that it is not
			continue
		}
		answers := s.up && !s.frozen && c.f.Now >= s.refusedTill+promoteAgain
		for _, n := range c.f.Nodes {
			if !answers || !n.Alive() || !c.f.Net.both(n.addr(), at) || !n.mayOrder(d) || !c.f.heeded(n) {
				delete(d.contact, n)
			} else if _, ok := d.contact[n]; !ok {
				d.contact[n] = c.f.Now
			}
		}
	}
}

// mayOrder reports whether a sentinel has applied the entry that deposed a server, and could have the group confirm it.
func (n *node) mayOrder(d *deposed) bool {
	p := n.book.Primary(d.name)
	applied := p != nil && n.caught && n.group() == d.group && p.ConfigEpoch >= d.epoch
	return applied && p.Watches(n.id) && n.fleet.served(n)
}

// mayWait is the exemption for a sentinel that does not correct a deposed server at once.
func (n *node) mayWait(d *deposed, s *server) exemption {
	if len(n.fleet.stocks()) > 0 {
		return besideStock
	}
	second, _ := s.history.Second()
	sameHistory := d.history == s.history.ID() || d.history == second
	unknown := func(r *server) bool { return !n.knows(d.name, r.addr()) }
	removed := n.book.Primary(d.name) == nil || n.book.Primary(d.name).Ref != d.ref
	return forgotten.when(!sameHistory && (removed || unknown(s) || slices.ContainsFunc(s.replicas, unknown)))
}

// served tells whether a sentinel reaches a leader, by way of one other at most, that makes progress and reaches a
// majority. While votes change hands a majority of the old ones is needed, too.
func (f *Fleet) served(n *node) bool {
	l := f.sentinel(n.status().Leader)
	if l == nil || !f.fit(n) || !f.fit(l) || !n.status().InContact || !l.status().Leading || l.status().Changing {
		return false
	}
	near, members := 0, l.Node.Members(f.Now)
	for _, o := range f.Nodes {
		member := func(m core.Member) bool { return m.ID == o.id } // one that was removed may not know that yet
		if f.fit(o) && o.status().Voter && slices.ContainsFunc(members, member) &&
			o.group() == l.group() && f.Net.both(l.addr(), o.addr()) {
			near++
		}
	}
	return near > l.status().Voters/2 && f.within(n, l)
}

// heeded tells whether a sentinel reaches the leader itself. By way of another it does so once it has missed it.
func (f *Fleet) heeded(n *node) bool {
	l := f.sentinel(n.status().Leader)
	return l == n || l != nil && f.Net.both(n.addr(), l.addr())
}

// within tells whether a sentinel of ours reaches another, by way of one other at most.
func (f *Fleet) within(n, o *node) bool {
	return n == o || f.Net.both(n.addr(), o.addr()) || f.anyNode(func(via *node) bool {
		return via != n && via != o && via.group() == n.group() &&
			f.Net.both(n.addr(), via.addr()) && f.Net.both(via.addr(), o.addr())
	})
}

// wrote holds that a deposed server takes no write once it has been in reach for a moment.
func (c *checker) wrote(s *server) {
	d := c.deposed[s.addr()]
	if d == nil {
		return
	}
	for _, n := range c.f.Nodes {
		if since, ok := d.contact[n]; ok && c.f.Now-since > correctMax {
			c.failUnless(lateWrites, n.mayWait(d, s),
				"%s takes writes; it was deposed at epoch %d of %s at %.3f, and has been in reach of %s since %.3f",
				s.addr(), d.epoch, d.name, d.since.Seconds(), n.addr(), since.Seconds())
		}
	}
}

// anyNode tells whether it is so for one of our sentinels that is there.
func (f *Fleet) anyNode(so func(n *node) bool) bool {
	for _, n := range f.Nodes {
		if n.Alive() && so(n) {
			return true
		}
	}
	return false
}

// confirmed holds that a sentinel whose question the group has confirmed has applied what anybody had, when it asked.
func (c *checker) confirmed(n *node, group core.GroupID, before uint64) {
	if n.group() == group && n.book.Index() < before {
		c.fail(freshReads, "%s has applied entry %d of %s, and another had %d when the group was asked",
			n.addr(), n.book.Index(), group, before)
	}
}

// staleMax is how old an answer may be of a sentinel that could have learned better.
const staleMax = time.Second

// stale holds that no sentinel answers an old address for long, where a path of two steps leads to one that knows
// better.
func (c *checker) stale() {
	for _, n := range c.f.Nodes {
		for p := range c.f.Shape.Primaries {
			k := stalling{by: n.addr(), name: name(p)}
			st := n.status()
			if !st.Formed || !n.caught || n.left[name(p)] || !c.f.couldLearn(n, name(p)) {
				delete(c.behind, k)
				continue
			}
			since, ok := c.behind[k]
			if !ok {
				c.behind[k] = c.f.Now
			} else if c.f.Now-since > staleMax {
				c.fail(oldAnswers,
					"%s answers %s for %s, and could have learned better since %.3f", n.addr(), c.f.answer(n, p), name(p),
					since.Seconds())
			}
		}
	}
}

// couldLearn tells whether a sentinel knows less about a primary than a member of its group that it reaches by way of
// one other at most.
func (f *Fleet) couldLearn(n *node, name string) bool {
	mine := n.book.Primary(name)
	return mine != nil && f.anyNode(func(o *node) bool {
		p := o.book.Primary(name)
		if o == n || p == nil || o.group() != n.group() || p.ConfigEpoch <= mine.ConfigEpoch || !p.Watches(n.id) {
			return false
		}
		return f.within(n, o) && f.served(n)
	})
}

// outdatedMax is how long any sentinel may miss a failover. Stock ones learn of it by the next hello; ours may first
// have to join the group.
const outdatedMax = 15 * time.Second

// outdated holds that a sentinel, member or not, follows to a live primary that it reaches, and that a sentinel in
// contact with it answers with a higher epoch.
func (c *checker) outdated(n *node, p int) {
	f, k := c.f, stalling{n.addr(), name(p)}
	own, watches := n.address(p)
	latest := c.now[k.name]
	s, _ := f.Net.endpoints[latest.String()].(*server)
	newer := watches && own != latest && c.addresses[k.name][latest] > c.addresses[k.name][own]
	informed := func(o *node) bool {
		return f.answer(o, p) == s.addr() && f.fit(o) && f.Net.both(n.addr(), o.addr()) && n.hearsHellos(p, o)
	}
	if !newer || s == nil || s.primary != "" || !f.fit(n) || n.steadySince(s) > f.Now || !f.anyNode(informed) {
		delete(c.missed, k)
	} else if since, ok := c.missed[k]; !ok || since < n.startedAt {
		c.missed[k] = f.Now
	} else if f.Now-since > outdatedMax {
		outside := c.regrouped && !n.status().Formed && f.leader() == nil
		c.failUnless(oldAnswers, cmp.Or(splitAtBoot.when(c.exempted[bootedApart]), regrouped.when(outside)),
			"%s answers %s for %s, and could have followed to %s since %.3f", k.by, own, k.name, latest, since.Seconds())
	}
}
