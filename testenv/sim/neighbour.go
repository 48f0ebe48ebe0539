package sim

import (
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// A neighbour is a second fleet on the same network, whose primary has the same name. No fault is aimed at it. It meets
// the first fleet only through addresses that are reused, and runs all checks as well.

// addNeighbour starts the neighbour fleet. Its config epoch may be above or below the first fleet's, and its config
// files may list a dead sentinel whose address now belongs to a sentinel of the first fleet.
func (f *Fleet) addNeighbour() {
	s := f.Shape
	s.Sentinels = 3
	s.Primaries = 1
	s.Replicas = 1
	s.Quorum = 2
	s.Expect = 0
	s.Stock = 0
	s.Stagger = time.Second
	s.MinSync = min(s.MinSync, 1)
	o := newFleet(f.World, f.Net, s, 1)
	f.other, o.other = o, f
	epoch, stale := ledger.Epoch(f.Rand.IntN(4)), f.Chance(2)
	dead := monitor.KnownSentinel{ID: hex(f.World), Addr: hostPort(f.Nodes[0].addr())}
	for _, n := range o.Nodes {
		p := n.filed(name(0))
		n.saved.CurrentEpoch, p.ConfigEpoch = epoch, epoch
		if stale {
			p.Sentinels = append(p.Sentinels, dead)
		}
	}
	o.begin()
}

// lendAddress deletes a server that no sentinel or replica takes for the primary, and gives its address to a new
// replica of the neighbour. Later the address returns to this fleet in the same way.
func (f *Fleet) lendAddress(t target) {
	s := t.s
	inUse := slices.ContainsFunc(f.everyone(), func(n *node) bool {
		return slices.ContainsFunc(n.saved.Primaries, func(p monitor.Settings) bool { return p.Addr.String() == s.addr() })
	}) || slices.ContainsFunc(f.Servers, func(r *server) bool { return r.primary == s.addr() })
	if s.lent || inUse || f.failingOver(s.of) {
		return
	}
	f.Logf("the address %s goes to a new replica of the neighbour", s.addr())
	s.lent, s.reused = true, true
	s.redeploy(f.other.Servers[0].addr())
	f.After(5*time.Second+2*t.away, func() { f.takeBack(s) })
}

// takeBack puts a new replica of this fleet at an address that the neighbour had.
func (f *Fleet) takeBack(s *server) {
	if !s.lent {
		return
	}
	f.Logf("the address %s goes back to a new replica of %s", s.addr(), s.of)
	s.lent = false
	s.redeploy(f.check.now[s.of].String())
}

// redeploy replaces a server by an empty replica of a primary.
func (s *server) redeploy(primary string) {
	s.kill()
	s.start(withNone)
	s.follow(primary)
}

// failingOver reports whether any sentinel has applied a failover of a primary that has not ended.
func (f *Fleet) failingOver(name string) bool {
	return slices.ContainsFunc(f.everyone(), func(n *node) bool {
		return n.book != nil && n.book.Primary(name) != nil && n.book.Primary(name).Failover != nil
	})
}

// apart checks that the two fleets do not mix: no sentinel names the other fleet's primary or shares a group with its
// sentinels, and no server is overwritten with the other fleet's data.
func (c *checker) apart() {
	f, o := c.f, c.f.other
	if o == nil {
		return
	}
	for _, n := range f.Nodes {
		for _, m := range o.Nodes {
			if n.status().Formed && n.group() == m.group() {
				c.fail(fleetsApart, "%s and %s are of different fleets, and share group %s", n.addr(), m.addr(), n.group())
			}
		}
		if s := f.primaryOf(target{n: n}); s != nil && n.Alive() && (s.check != c || o.check.data[name(0)][s.origin]) {
			c.fail(fleetsApart, "%s answers %s, which has the other fleet's data", n.addr(), s.addr())
		}
	}
	for _, s := range f.Servers {
		if s.up && !s.lent && o.check.data[name(0)][s.origin] {
			c.failUnless(fleetsApart, reusedAddress.when(s.reused), "%s is overwritten with the other fleet's data", s.addr())
		}
	}
}

// reclaim recovers the address of s after the neighbour's sentinels have taken the server over. It resets those
// sentinels, and starts an empty server there.
func (f *Fleet) reclaim(s *server) {
	f.check.failUnless(fleetsApart, reusedAddress, "%s is lost to the other fleet", s.addr())
	s.kill()
	f.Run(5 * time.Second)
	for _, n := range f.other.Nodes {
		n.reset(name(0))
	}
	f.Run(time.Second)
	s.start(withNone)
}
