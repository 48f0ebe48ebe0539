package sim

import (
	"slices"
	"time"

	"valkey/quorum/core"
)

// Other checks trust a sentinel for two things: which servers and sentinels its config file lists, and whether it has a
// leader. A sentinel that discovered nothing and never had a leader would pass them all, so this file checks both
// against the simulated network.

// discoverMax is how long discovery may take: Valkey's INFO period plus the time to connect.
const discoverMax = 10*time.Second + reconnectMax

// discovered checks that a sentinel with a steady view of a primary lists its replicas, and the other sentinels that
// have such a view. In TILT mode a replica that was down still counts as down, and may be left out.
func (c *checker) discovered(n *node, p int) {
	f, primary := c.f, c.f.primaryOf(target{n: n, p: p})
	steady := func(o *node) bool {
		return o.Alive() && f.Now-max(o.steadySince(primary), o.movedAt) > discoverMax && f.answer(o, p) == primary.addr()
	}
	if primary == nil || primary.primary != "" || !steady(n) || n.tilted() {
		return
	}
	for _, r := range primary.replicas {
		if r.linkUp && f.Now-r.linkedAt > discoverMax && !n.knows(name(p), r.addr()) {
			c.fail(discovery,
				"%s has not discovered %s, a replica of %s since %.3f", n.addr(), r.addr(), name(p), r.linkedAt.Seconds())
		}
	}
	for _, o := range f.Nodes {
		if o != n && steady(o) && !n.hasMet(name(p), o) {
			c.fail(discovery, "%s has not discovered %s, which watches %s too", n.addr(), o.addr(), name(p))
		}
	}
}

// electMax is how long a connected majority may be without a leader.
const electMax = 5 * time.Second

// led checks that a member has a leader while it and a majority of the voters are healthy (see fit) and all reach one
// another.
func (c *checker) led(n *node) {
	st := n.status()
	if !st.InContact || !n.caught {
		n.unledAt = c.f.Now
	}
	if st.InContact && n.caught || !c.f.fit(n) || !c.f.hasMajority(n) {
		n.ledAt = c.f.Now
	} else if c.f.Now-n.ledAt > electMax {
		c.fail(hasLeader,
			"%s has had no leader since %.3f, with a majority of the voters in reach", n.addr(), n.ledAt.Seconds())
	}
}

// hasMajority reports whether a majority of the voters of n's group are healthy (see fit), and reach both n and one
// another.
func (f *Fleet) hasMajority(n *node) bool {
	if !n.status().Formed {
		return false
	}
	near := []*node{n}
	voters := 0
	present := 0
	for _, m := range n.Node.Members(f.Now) {
		if !m.Voter {
			continue
		}
		voters++
		o := f.sentinel(m.ID)
		if o == nil || !o.Alive() || !f.fit(o) || !o.holdsVote(n.group(), m.Raft) {
			continue
		}
		if removedWhileForming := len(o.left) > 0 && !o.status().Formed; removedWhileForming {
			continue
		}
		if !slices.ContainsFunc(near, func(x *node) bool { return !f.Net.both(x.addr(), o.addr()) }) {
			near = append(near, o)
			present++
		}
	}
	return present > voters/2
}

// holdsVote reports whether the sentinel is still in group g with the Raft id under which it was made a voter.
func (n *node) holdsVote(g core.GroupID, raft uint64) bool {
	return n.group() == g && n.Node.Announcement().Raft == raft
}
