package sim

import (
	"cmp"
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
)

// deposed is a former primary that a group's failover has replaced.
type deposed struct {
	name  string
	group core.GroupID
	// ref identifies one period during which the group monitors the primary's name. It changes when all members have
	// removed the primary and one monitors it again.
	ref   ledger.Ref
	epoch ledger.Epoch
	since time.Duration
	// history is the replication id that the new primary had before its promotion.
	history string
	// contact holds, for each sentinel that may reconfigure the server, since when it has reached both the server and the
	// Raft leader.
	contact map[*node]time.Duration
}

// correctMax is how long a deposed server may accept writes once it is reachable: 100 ms, plus 100 ms for each of up to
// two messages that are lost while the group confirms the order.
const correctMax = 350 * time.Millisecond

// promoteAgain is how long a sentinel waits before it repeats an order, such as REPLICAOF, to a server.
const promoteAgain = time.Second

// depose records the server that p's failover has just replaced as the primary.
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

// reach updates deposed.contact: since when each deposed server has been reachable by a sentinel that may reconfigure
// it.
func (c *checker) reach() {
	for at, d := range c.deposed {
		s, _ := c.f.Net.endpoints[at].(*server)
		if s == nil || c.now[d.name].String() == at || s.primary != "" {
			delete(c.deposed, at) // The server is the primary again, or has become a replica.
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

// mayOrder reports whether the sentinel has applied the log entry that replaced the former primary d, and could get its
// group to confirm an order to that server.
func (n *node) mayOrder(d *deposed) bool {
	p := n.book.Primary(d.name)
	applied := p != nil && n.caught && n.group() == d.group && p.ConfigEpoch >= d.epoch
	return applied && p.Watches(n.id) && n.fleet.served(n)
}

// mayWait returns the exemption, if any, for a sentinel that does not reconfigure the deposed server s at once.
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

// served reports whether n reaches, directly or through one other member, a leader that makes progress and reaches a
// majority. It reports false during a change of voters, which also needs a majority of the old ones.
func (f *Fleet) served(n *node) bool {
	l := f.sentinel(n.status().Leader)
	if l == nil || !f.fit(n) || !f.fit(l) || !n.status().InContact || !l.status().Leading || l.status().Changing {
		return false
	}
	near, members := 0, l.Node.Members(f.Now)
	for _, o := range f.Nodes {
		// A removed member may not know that yet, so the leader's list decides.
		member := func(m core.Member) bool { return m.ID == o.id }
		if f.fit(o) && o.status().Voter && slices.ContainsFunc(members, member) &&
			o.group() == l.group() && f.Net.both(l.addr(), o.addr()) {
			near++
		}
	}
	return near > l.status().Voters/2 && f.within(n, l)
}

// heeded reports whether n is the Raft leader or reaches it directly. An indirect path does not count, because a
// sentinel relays through another member only after it has noticed that the leader is unreachable.
func (f *Fleet) heeded(n *node) bool {
	l := f.sentinel(n.status().Leader)
	return l == n || l != nil && f.Net.both(n.addr(), l.addr())
}

// within reports whether n reaches o, directly or through one other member of its group.
func (f *Fleet) within(n, o *node) bool {
	return n == o || f.Net.both(n.addr(), o.addr()) || f.anyNode(func(via *node) bool {
		return via != n && via != o && via.group() == n.group() &&
			f.Net.both(n.addr(), via.addr()) && f.Net.both(via.addr(), o.addr())
	})
}

// wrote checks, for each write, that a deposed server accepts none once it has been reachable for correctMax.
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

// anyNode reports whether the predicate so holds for any of our sentinels that is running and not suspended.
func (f *Fleet) anyNode(so func(n *node) bool) bool {
	for _, n := range f.Nodes {
		if n.Alive() && so(n) {
			return true
		}
	}
	return false
}

// confirmed runs the fresh-reads check once the group has confirmed a linearizable read by sentinel n. before is the
// highest log index that any member had applied when n asked; n must have applied it too.
func (c *checker) confirmed(n *node, group core.GroupID, before uint64) {
	if n.group() == group && n.book.Index() < before {
		c.fail(freshReads, "%s has applied entry %d of %s, and another had %d when the group was asked",
			n.addr(), n.book.Index(), group, before)
	}
}

// staleMax is how long a sentinel may answer an old address that it could have corrected from its group.
const staleMax = time.Second

// stale checks that no sentinel answers an old address for longer than staleMax while a member at most two hops away
// knows a newer one.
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

// couldLearn reports whether a member of n's group has a higher config epoch for the primary, and n reaches that member
// directly or through one other.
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

// outdatedMax is how long any sentinel may remain unaware of a failover. Stock sentinels learn of it from the next
// hello; ours may first have to join the group.
const outdatedMax = 15 * time.Second

// outdated checks that sentinel n learns of a failover in time, even if it is not a member of the group. It must switch
// to a live primary that it reaches, if a sentinel in contact with n names that primary with a higher epoch.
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
