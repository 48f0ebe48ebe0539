package sim

import (
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/monitor"
)

// What a fleet's operator does to its sentinels. Some of it breaks things, but all of it follows the documentation.

// mayLose reports whether a sentinel may lose its disk now. The loss leaves a vote that no sentinel can cast, so only
// one disk is lost at a time. Before a group has formed, a sentinel that loses its pledge (its promise to join one
// group) may give it again, so a loss is allowed only while all pledges, including lost ones, are too few for two
// groups.
func (f *Fleet) mayLose() bool {
	if f.busy {
		return false
	}
	if len(f.check.groups) == 0 {
		n := f.Nodes[0]
		return 2*fewest(n.wanted(n.saved.Primaries)) > f.Shape.Sentinels+f.lost+1
	}
	return f.whole() && f.bearsLoss() // With two voters, the one that is left is no majority.
}

// wipe destroys a sentinel's disk: either only the Raft log, or everything, so that a new sentinel takes its place.
func (f *Fleet) wipe(n *node, away time.Duration) {
	if !f.mayLose() {
		return
	}
	if len(f.check.groups) == 0 {
		f.lost++
	}
	f.replaced = true
	n.kill()
	if f.Chance(2) {
		f.Logf("%s loses its log", n.addr())
		n.disk.Lose()
		f.After(away, func() { f.revive(n) })
		return
	}
	f.Logf("%s loses everything", n.addr())
	old := n.id
	f.install(n)
	f.After(away, func() {
		f.revive(n)
		if f.Shape.Forget == 0 { // Otherwise the group removes the old member by itself.
			f.remove(old)
		}
	})
}

// remove tells each group to remove the sentinel id, which is gone for ever, and retries every second until none lists
// it.
func (f *Fleet) remove(id string) {
	done := true
	for _, n := range f.everyone() {
		st, member := n.status(), n.Alive() && n.Node.IsMember(id)
		if member && st.Leading && st.InContact {
			f.Logf("%s is told to remove %.4s", n.addr(), id)
			n.remove(id)
		}
		done = done && !member
	}
	if !done || f.leader() == nil {
		f.After(time.Second, func() { f.remove(id) })
	}
}

// remove asks the group to remove a member.
func (n *node) remove(id string) {
	n.Ask(func(token any) core.Input { return core.Remove{Token: token, At: n.wall(), ID: id} }, func(core.Answer) {})
}

// dismiss makes the group remove the live sentinel n, which stays out until it is restarted.
func (f *Fleet) dismiss(n *node, away time.Duration) {
	if f.busy || !f.whole() {
		return
	}
	f.Logf("%s is removed", n.addr())
	f.replaced = true
	f.leader().remove(n.id)
	f.After(away, func() { f.readmit(n) })
}

// readmit restarts n if it was removed from its group, so that it joins again.
func (f *Fleet) readmit(n *node) {
	if n.status().Removed {
		n.kill()
		f.revive(n)
	}
}

// disaster destroys a majority of the sentinels for ever. The operator forces a new group on one survivor, and replaces
// the lost sentinels one after the other.
func (f *Fleet) disaster() {
	if f.busy || !f.whole() {
		return
	}
	f.busy = true
	order := f.Rand.Perm(len(f.Nodes))
	left := 1 + f.Rand.IntN(max(1, (len(f.Nodes)-1)/2))
	var gone []*node
	for _, i := range order[left:] {
		n := f.Nodes[i]
		f.Logf("%s is gone for ever", n.addr())
		n.kill()
		f.install(n)
		n.packed = true
		gone = append(gone, n)
	}
	f.After(f.Between(0, 5*time.Second), func() { f.force(f.Nodes[order[0]], gone) })
}

// force tells n to force a new group, retrying until it succeeds. It then starts the sentinels in gone, which replace
// the lost ones.
func (f *Fleet) force(n *node, gone []*node) {
	done := false
	if n.Alive() {
		f.Logf("%s is told to make a new group", n.addr())
		f.check.forcing = n
		n.Ask(func(token any) core.Input { return core.Force{Token: token} }, func(a core.Answer) {
			if done = a.Err == nil; done {
				f.replace(gone)
			}
		})
	}
	f.After(3*time.Second, func() {
		if !done {
			f.force(n, gone)
		}
	})
}

// replace starts the sentinels in gone one at a time, each once the previous one is a member.
func (f *Fleet) replace(gone []*node) {
	if len(gone) == 0 {
		f.busy = false
		return
	}
	n := gone[0]
	n.packed = false
	f.revive(n)
	if n.status().Formed {
		gone = gone[1:]
	}
	f.After(time.Second, func() { f.replace(gone) })
}

// bound returns a sentinel that has committed itself to a group which another sentinel founded, as an operator would
// learn from its log. If there is none, it returns the first sentinel.
func (f *Fleet) bound() *node {
	for _, n := range f.Nodes {
		if c := n.Node.Announcement(); c.Group != 0 && !c.IsFounder {
			return n
		}
	}
	return f.Nodes[0]
}

// patience is how long the operator waits for the fleet to recover by itself before stepping in, as by forcing a new
// group.
const patience = 40 * time.Second

// Mend ends all faults and restarts everything that is down. From then on the operator keeps tending the fleet.
func (f *Fleet) Mend() {
	f.Logf("everything is mended")
	clear(f.Net.cuts)
	f.weather.Loss, f.weather.Double = 0, 0
	for _, s := range f.Servers {
		s.frozen, s.refusedTill = false, min(s.refusedTill, f.Now)
		s.disk.cramped = false
		if !s.up {
			s.start(withAll)
		}
		f.takeBack(s)
	}
	for _, n := range f.Nodes {
		if n.stock != nil {
			f.toOurs(n)
		}
		n.hold, n.Slow = false, diskTime
		n.thaw()
		f.revive(n)
	}
	f.tidied, f.unforked = f.Now, f.Now
	f.tend(f.Now)
	if f.Shape.controlled() {
		f.keepResumed()
	}
}

// outnumbered reports whether the fleet's sentinels are not a majority of all the sentinels that they have seen. Stock
// sentinels, too, elect no leader in that state until SENTINEL RESET.
func (f *Fleet) outnumbered() bool {
	seen := map[string]bool{}
	for _, n := range f.Nodes {
		if !n.Alive() {
			return false
		}
		seen[n.addr()] = true
		for _, p := range n.Node.Links() {
			seen[p.Addr] = true
		}
	}
	return len(f.Nodes) <= len(seen)/2
}

// deserted reports whether temporary sentinels (guests) that have left for good hold more than one of a group's votes,
// and at least half of all its votes.
func (f *Fleet) deserted() bool {
	return len(f.visitors) > 0 && slices.ContainsFunc(f.Nodes, func(n *node) bool {
		gone := 0
		for _, m := range n.Node.Members(f.Now) {
			if m.Voter && f.sentinel(m.ID) == nil {
				gone++
			}
		}
		return gone > 1 && 2*gone >= n.status().Voters
	})
}

// pointAtPrimary gives the sentinels the real primary's address if they all monitor a replica and none knows its
// primary. Stock sentinels do not find it by themselves either. It also breaks a cycle of two servers that follow each
// other.
func (f *Fleet) pointAtPrimary(p int) {
	s, _ := f.Net.endpoints[f.answer(f.Nodes[0], p)].(*server)
	if s == nil || s.primary == "" {
		return
	}
	if next, _ := f.Net.endpoints[s.primary].(*server); next != nil && next.primary == s.addr() {
		f.Logf("%s and %s follow each other, and an operator ends that", s.addr(), next.addr())
		f.check.failUnless(oneAnswer, replicaCycle, "%s and %s follow each other", s.addr(), next.addr())
		s.promote()
		return
	}
	to := hostPort(s.primary)
	knows := func(w monitor.Settings) bool { return w.Addr == to || slices.Contains(w.Replicas, to) }
	if slices.ContainsFunc(f.Nodes, func(n *node) bool { return slices.ContainsFunc(n.saved.Primaries, knows) }) {
		return
	}
	f.check.failUnless(oneAnswer, primaryUnknown, "no sentinel knows the primary %s", to)
	f.Logf("every sentinel is told that %s is at %s", name(p), to)
	f.tidied = f.Now
	note(f.check.addresses, name(p), to, f.check.addresses[name(p)][to])
	for _, n := range f.Nodes {
		n.left[name(p)], n.resetAt = true, f.Now
		n.ask(func(req uint64) monitor.Event { return monitor.RemovePrimary{Req: req, Name: name(p)} })
		f.After(time.Second, func() { f.watchAgain(n, p, to) })
	}
}

// tend runs every second once all faults are mended, and does what an operator must. led is when the group last had a
// leader.
//
// The operator has to force a new group if a disk was lost before any group formed, and it belonged to either the
// sentinel that was founding the group (no other can form that group) or one of only two initial members.
func (f *Fleet) tend(led time.Duration) {
	for _, n := range f.Nodes {
		f.readmit(n)
	}
	if f.Now-f.tidied > patience/2 && !f.whole() && f.outnumbered() {
		f.Logf("every sentinel is told to forget those that are gone")
		for _, n := range f.Nodes {
			n.reset(n.mon.Names()...)
		}
		f.tidied = f.Now
	}
	for p := range f.Shape.Primaries {
		if f.Now-f.tidied > patience {
			f.pointAtPrimary(p)
		}
	}
	if !f.Shape.Operated { // With Shape.Operated, leadBack does both if CKQUORUM asks.
		f.chooseHistory()
		f.acceptDamage()
		f.acceptLoneLoss()
	}
	f.recallMember()
	switch {
	case f.busy || f.leader() != nil:
		led = f.Now
	case f.Now-led > patience:
		if (f.check.entries > 0 || f.lost == 0) && !f.deserted() {
			f.check.fail(hasLeader, "there is no leader, and nothing that is lost explains it")
			return
		}
		f.check.failUnless(oneAnswer, rescued, "no group can form without an operator")
		f.busy = true
		f.force(f.bound(), nil)
	}
	f.After(time.Second, func() { f.tend(led) })
}
