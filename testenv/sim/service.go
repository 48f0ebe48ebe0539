package sim

import (
	"cmp"
	"slices"
	"time"
)

// serviceMax is how long, beyond down-after, a strict fleet that could serve may acknowledge no write. It covers the
// time to reconnect, a failover, and the delay before a full sync.
const serviceMax = 8 * time.Second

// service is a period during which the same servers, under the same sentinels, could have formed an in-sync set.
type service struct {
	servers   []*server
	sentinels []*node
	since     time.Duration
}

// serves checks that a strict fleet acknowledges writes even during faults, as long as enough servers and sentinels are
// left.
func (c *checker) serves() {
	f, was := c.f, &c.service
	if f.Shape.MinSync == 0 || f.Now-c.promises.writtenAt < lookEvery {
		was.since = f.Now
		return
	}
	sentinels := f.ableSentinels()
	servers := f.ableServers(sentinels)
	if len(servers) == 0 || !slices.Equal(servers, was.servers) || !slices.Equal(sentinels, was.sentinels) {
		*was = service{servers, sentinels, f.Now}
	}
	if c.control.excuse(name(0)) == heldBack && c.denied != heldBack {
		was.since = f.Now // No failover can begin before the pause ends, so count from then.
	}
	if slices.ContainsFunc(servers, (*server).awaitsRoom) {
		c.crampedAt = f.Now
	}
	if limit := f.Shape.DownAfter + serviceMax; f.Now-was.since > limit {
		excuse := cmp.Or(noRoom.when(f.Now-c.crampedAt <= limit), c.control.excuse(name(0)))
		c.failUnless(keepsServing, excuse, "%s and %d other servers could have served since %.3f",
			servers[0].addr(), len(servers)-1, was.since.Seconds())
	}
}

// awaitsRoom reports whether the server refuses a full sync until an operator frees disk space.
func (s *server) awaitsRoom() bool { return s.disk.cramped && s.disk.tooFull && !s.linkUp }

// ableSentinels returns the running sentinels if they make up a quorum and all belong to one group that can decide.
// Otherwise it returns nil.
func (f *Fleet) ableSentinels() []*node {
	running := slices.DeleteFunc(slices.Clone(f.everyone()), func(n *node) bool { return !n.runs() })
	unable := func(n *node) bool {
		watches := n.Alive() && n.filed(name(0)) != nil && n.group() == running[0].group()
		return !watches || !f.fit(n) || n.tilted() || !f.hasMajority(n)
	}
	if len(running) < f.Shape.Quorum || slices.ContainsFunc(running, unable) {
		return nil
	}
	return running
}

// ableServers returns the servers that could form an in-sync set, or nil. All the given sentinels must know and reach
// these servers, the servers must reach each other, and one must be in sync. Every other server must be out of all
// those sentinels' reach, or be the last primary and reach none of these servers.
func (f *Fleet) ableServers(sentinels []*node) (able []*server) {
	for _, s := range f.Servers {
		reaches := func(n *node) bool { return f.reaches(n, s) }
		misses := func(n *node) bool { return !reaches(n) || !n.watches(name(0), s.addr()) }
		linked := func(o *server) bool { return o != s && f.Net.both(s.addr(), o.addr()) }
		foreign := s.reused || s.primary == foreignPrimary || s.keepsOtherHistory()
		switch {
		case !slices.ContainsFunc(sentinels, reaches):
		case slices.ContainsFunc(sentinels, misses), foreign, s.priority == 0, f.Now < max(s.refusedTill, s.arrives):
			return nil
		case s != f.check.promises.writer || slices.ContainsFunc(f.Servers, linked):
			able = append(able, s)
		}
	}
	cutOff := func(s *server) bool {
		return slices.ContainsFunc(able, func(o *server) bool { return !f.Net.both(s.addr(), o.addr()) })
	}
	inSync := func(s *server) bool { return f.check.inSync(sentinels[0], s) }
	if len(able) <= f.replicasNeeded() || slices.ContainsFunc(able, cutOff) || !slices.ContainsFunc(able, inSync) {
		return nil
	}
	return able
}
