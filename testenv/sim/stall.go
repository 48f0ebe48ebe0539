package sim

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// stalling is a map key for one sentinel's view of one primary: the sentinel's address and the primary's name.
type stalling struct{ by, name string }

// stall is a period during which a stock sentinel in the place of ours would have failed a primary over.
type stall struct {
	primary *server
	since   time.Duration
	// owed is how much of the period counts against the sentinels, because no exemption applied.
	owed time.Duration
	// excuse is the last exemption that applied.
	excuse exemption
}

// ableFor is how long all of stock Sentinel's conditions for a failover must have held, and stallMax is how much longer
// ours may then take.
const (
	ableFor  = 2 * time.Second
	stallMax = 5 * time.Second
)

// look runs the periodic checks, which concern how long a condition lasts.
func (c *checker) look() {
	c.meet()
	c.observe()
	c.control.look()
	c.apart()
	c.stale()
	c.refusals()
	c.serves()
	c.promises.noteOff()
	c.outages()
	for _, n := range c.f.Nodes {
		c.led(n)
		for p := range c.f.Shape.Primaries {
			if n.Alive() {
				c.hears(n, p)
				c.discovered(n, p)
				c.stalled(n, p)
				c.outdated(n, p)
			}
		}
	}
}

// stalled checks that our sentinels make every failover that stock Sentinel would have made.
func (c *checker) stalled(n *node, p int) {
	k, primary := stalling{n.addr(), name(p)}, c.f.primaryOf(target{n: n, p: p})
	candidates := c.f.stockCandidates(n, p, primary)
	if len(candidates) == 0 {
		delete(c.stalls, k)
		return
	}
	s := c.stalls[k]
	if s == nil || s.primary != primary {
		s = &stall{primary: primary, since: c.f.Now}
		c.stalls[k] = s
		c.able++
	}
	e := cmp.Or(c.undecidable(n, s), c.unpromotable(n, name(p), candidates), c.control.excuse(name(p)),
		noSooner.when(c.f.awaitsReturn(n, primary)))
	if e != noExemption && e != c.denied {
		s.excuse = e
	} else {
		s.owed += lookEvery
	}
	if s.owed > ableFor+stallMax {
		s.excuse = noExemption
	}
	if c.f.Now-s.since > ableFor+stallMax {
		c.failUnless(noStall, s.excuse, "as a stock sentinel, %s would have failed %s over from %s to %s since %.3f",
			k.by, k.name, primary.addr(), candidates[0].addr(), s.since.Seconds())
	}
}

// returnMin is how long a silent strict primary may be waited for while a replica's full sync is under way.
const returnMin = 10 * time.Second

// awaitsReturn reports whether n may wait for the silent strict primary, because a successor could not serve.
func (f *Fleet) awaitsReturn(n *node, primary *server) bool {
	refuses := !primary.up && f.Net.both(n.addr(), primary.addr())
	waited := min(n.unseen(primary)-f.Shape.DownAfter, f.Now-n.tiltEnds)
	if primary.strict == nil || refuses || waited > max(f.Shape.Timeout, returnMin) {
		return false
	}
	ready := slices.DeleteFunc(slices.Clone(f.Servers), func(s *server) bool {
		return n.steadySince(s) > f.Now || s.priority == 0 || !f.check.inSync(n, s)
	})
	return len(ready) <= f.replicasNeeded()
}

// unpromotable returns the exemption that applies if our sentinels must not promote any of stock Sentinel's candidates.
func (c *checker) unpromotable(n *node, name string, candidates []*server) exemption {
	e := dataGone
	for _, s := range candidates {
		if !c.data[name][s.origin] || s.size == 0 {
			continue
		}
		if s.strict != nil && (!c.inSync(n, s) || c.f.overtaken(s)) {
			e = notInSync
			continue
		}
		if c.proven(n, name, s) {
			return noExemption
		}
		e = unproven
	}
	return e
}

// formingMax is how long sentinels wait for more peers before they form a group with fewer members than expected.
const formingMax = 6 * time.Second

// undecidable returns the exemption that applies if the sentinels in n's reach would be enough for stock Sentinel's
// leader election, but not for a decision of our Raft group.
func (c *checker) undecidable(n *node, s *stall) exemption {
	f, reached := c.f, []*node{}
	for _, o := range f.Nodes {
		if !o.Alive() || !f.fit(o) || !f.Net.both(n.addr(), o.addr()) {
			continue
		}
		reached = append(reached, o)
		if o.group() == n.group() && f.hasMajority(o) {
			return noExemption
		}
	}
	switch want, near := n.wanted(n.saved.Primaries), len(reached); {
	case len(f.stocks()) > 0:
		return stockElects
	case n.status().Formed && c.fewFounders && !f.Shape.Secret && !f.replaced && near > len(f.Nodes)/2:
		return untrustedVotes
	case n.status().Formed || len(c.groups) > 0 && f.replaced:
		return votesElsewhere.when(f.replaced || near <= len(f.Nodes)/2)
	case n.acquainted(reached) < fewest(want) || 2*near <= len(f.Nodes)+f.ghosts:
		return firstBoot
	default:
		return firstBoot.when(near < want.Sentinels && f.Now-s.since < formingMax)
	}
}

// acquainted counts how many of the sentinels in among are known to n, and to each of them that n knows. It returns the
// lowest of these counts. Each sentinel counts itself.
func (n *node) acquainted(among []*node) int {
	metBy := func(o *node) []*node {
		return slices.DeleteFunc(slices.Clone(among), func(x *node) bool {
			inFile := func(p monitor.Settings) bool { return o.hasMet(p.Name, x) }
			return x != o && !slices.ContainsFunc(o.saved.Primaries, inFile)
		})
	}
	least := len(among)
	for _, o := range metBy(n) {
		least = min(least, len(metBy(o)))
	}
	return least
}

// stockCandidates returns the replicas that a stock sentinel could promote if it ran in n's place with n's config file.
// There are none unless it would be elected.
func (f *Fleet) stockCandidates(n *node, p int, primary *server) (out []*server) {
	if primary == nil || !f.wouldBeElected(n, p, primary) {
		return nil
	}
	for _, a := range n.filed(name(p)).Replicas {
		if s, _ := f.Net.endpoints[a.String()].(*server); s != nil && s != primary && f.promotable(n, s, primary) {
			out = append(out, s)
		}
	}
	return out
}

// wouldBeElected reports whether n would win a stock election: it finds the primary down, reaches a quorum that does
// too, and reaches a majority of all the sentinels that it knows.
func (f *Fleet) wouldBeElected(n *node, p int, primary *server) bool {
	findsDown := func(o *node) bool { return o.unseen(primary) > f.Shape.DownAfter+time.Second && !o.tilted() }
	if !findsDown(n) || !f.fit(n) {
		return false
	}
	votes, reports := 0, 0
	for _, o := range f.Nodes {
		met := o == n || n.hasMet(name(p), o)
		if !met || !f.fit(o) || !f.Net.both(n.addr(), o.addr()) || f.answer(o, p) != primary.addr() {
			continue
		}
		votes++
		if findsDown(o) {
			reports++
		}
	}
	known := len(n.filed(name(p)).Sentinels) + 1
	return votes >= max(f.Shape.Quorum, known/2+1) && reports >= f.Shape.Quorum
}

// promotable reports whether a stock sentinel would accept s as a candidate. The replica's link may have been down for
// up to ten times down-after before the primary was found down.
func (f *Fleet) promotable(n *node, s, primary *server) bool {
	downFor := min(n.unseen(primary)-f.Shape.DownAfter-time.Second, f.Now-n.tiltEnds, f.Now-n.startedAt-f.Shape.DownAfter)
	linked := s.linkUp || f.Now-s.linkSince < downFor+10*f.Shape.DownAfter
	return f.reaches(n, s) && f.Now >= s.refusedTill && s.primary != "" && s.priority != 0 && linked
}
