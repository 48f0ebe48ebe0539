package sim

import (
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/monitor"
)

// What the operator of a fleet does about its sentinels: some of it breaks things, all of it is as the documents say.

// mayLose tells whether a sentinel may lose its disk. Afterwards there is a vote that nobody can cast, so it happens
// to one at a time. Before there is a group a pledge may be lost and given again: it happens as long as all pledges,
// the lost ones with them, do not suffice for two groups.
func (f *Fleet) mayLose() bool {
	if f.busy {
		return false
	}
	if len(f.check.groups) == 0 {
		n := f.Nodes[0]
		return 2*fewest(n.wanted(n.saved.Primaries)) > f.Shape.Sentinels+f.lost+1
	}
	return f.whole() && f.bearsLoss() // one of two is no majority
}

// wipe loses a sentinel's disk: the log alone, or everything, so that a new sentinel comes in its place.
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
		if f.Shape.Forget == 0 { // else the group forgets it by itself
			f.remove(old)
		}
	})
}

// remove has each group remove a sentinel that is gone for ever.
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

// dismiss has the group remove one that is there, which stays out until it is started anew.
func (f *Fleet) dismiss(n *node, away time.Duration) {
	if f.busy || !f.whole() {
		return
	}
	f.Logf("%s is removed", n.addr())
	f.replaced = true
	f.leader().remove(n.id)
	f.After(away, func() { f.readmit(n) })
}

// readmit starts a sentinel anew that was removed.
func (f *Fleet) readmit(n *node) {
	if n.status().Removed {
		n.kill()
		f.revive(n)
	}
}

// disaster takes a majority of the sentinels for ever. The operator makes a new group of one that is left, and puts
// new sentinels in the places of the others, one after the other.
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

// force has a sentinel make a new group, as often as it takes.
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

// replace starts new sentinels, the next when the last is a member.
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

// bound is a sentinel that is bound to a group that another drew, as the operator finds it in the log.
func (f *Fleet) bound() *node {
	for _, n := range f.Nodes {
		if c := n.Node.Announcement(); c.Group != 0 && !c.IsFounder {
			return n
		}
	}
	return f.Nodes[0]
}

// patience is how long the operator waits for a group that does not form before he makes one.
const patience = 40 * time.Second

// Mend makes everything whole, and keeps it so.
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

// outnumbered tells whether the fleet is no majority of all that its sentinels have seen. Stock ones then elect no
// leader before RESET, either.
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

// deserted tells whether guests have left for good with half of a group's votes, and with more than one.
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

// pointAtPrimary gives the sentinels the address of a primary that none of them knows, as all were given a replica.
// Stock ones do not find it by themselves, either.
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

// tend looks after the sentinels. A disk that was lost before there was a group may be the one of whom drew its id, so
// that nobody else can form it, or one that a group of two was formed with: then the operator has to make one.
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
	if !f.Shape.Operated { // leadBack does both, when CKQUORUM asks for it
		f.chooseHistory()
		f.acceptDamage()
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
