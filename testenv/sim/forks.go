package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/sentinel/warning"
)

// A history forks when a sentinel group lets a primary serve without values that survive only on servers that the group
// does not know of. No protocol can prevent that. The checks verify that it happens only then, that neither side's data
// is destroyed, and that the fork is reported.

// noteMissed runs when a sentinel (by) claims the right to issue in-sync sets. It marks a command of the stream as
// missed if the sentinel could not be expected to wait for any server that holds the command. last has the group's last
// in-sync set.
func (p *promises) noteMissed(by *node, last *ledger.Sync) {
	if by == nil || by.mon == nil {
		return
	}
	f := p.check.f
	hasSet := func(s *server) bool { return s.up && s.last.place().Promised() && f.reaches(by, s) }
	anyData := slices.ContainsFunc(f.Servers, hasSet)
	knowsMembers := anyData && last.InForce() && last.Set.Number.Group == uint64(by.group())
	members := ledger.Addresses(last.Set)
	// A member whose fsynced file has the last in-sync set stands in for absent members, unless that file was restored.
	witnessed := knowsMembers && slices.ContainsFunc(f.Servers, func(s *server) bool {
		standsIn := s.logs && !f.Shape.Pair
		return standsIn && hasSet(s) && s.last.set.Number == last.Set.Number && slices.Contains(members, s.addr())
	})
	// A sentinel that claims the right to issue in-sync sets must always ask the servers in the list certain. It must ask
	// those in the list known too, unless a restored disk hides that a write was lost.
	var certain, known []*server
	for _, s := range f.Servers {
		watched := by.watches(name(0), s.addr())
		inView := watched && by.steadySince(s) < f.Now-reconnectMax
		switch member := slices.Contains(members, s.addr()); {
		case inView, member && !witnessed:
			certain = append(certain, s)
		case member, watched && !knowsMembers:
			known = append(known, s)
		}
	}
	for _, e := range p.effects {
		owed := func(s *server) bool { return slices.Contains(certain, s) || !e.restored && slices.Contains(known, s) }
		e.missed = e.missed || len(e.keepers) > 0 && !slices.ContainsFunc(e.keepers, owed)
		e.traceless = e.traceless || !anyData && !last.InForce()
		e.excused = e.excused || f.Shape.Pair && e.traceless && len(e.keepers) == 0
	}
}

// apart reports whether the histories ending in a and b have forked: they differ in a command that survived only on
// servers for which the sentinels could not be expected to wait (see effect.missed).
func apart(a, b *effect) bool {
	for a != b {
		if a == nil || b != nil && b.depth > a.depth {
			a, b = b, a
		}
		if a.missed {
			return true
		}
		a = a.prev
	}
	return false
}

// givesUp checks that a full sync replaces the data of s only if the new data has the values that clients have written
// or read. copied is the last command in the new data.
func (p *promises) givesUp(s *server, copied *effect) {
	common := copied
	for e := s.last; e != nil; e = e.prev {
		for common != nil && common.depth > e.depth {
			common = common.prev
		}
		if e == common {
			return
		}
		for _, m := range e.proves {
			if !copied.has(m.value) {
				excuse := cmp.Or(allDestroyed.when(e.excused), voidedByForce.when(!p.binds(e)),
					strictOff.when(m.at <= p.offAt), falseWitness.when(e.restored && e.missed))
				p.check.failUnless(nothingLost, excuse,
					"%s gives up the value of %.3f for a copy that lacks it", s.addr(), m.at.Seconds())
			}
		}
	}
}

// elected runs the best-survivor check when a sentinel (by) issues an in-sync set (x) with a new primary. No server in
// that sentinel's steady view (see node.steadySince) may have all of the new primary's acknowledged writes and more. It
// makes no difference whether strict mode was on for those writes, or whether that server's file is damaged.
func (p *promises) elected(x syncset.Set, by *node) {
	f, former := p.check.f, p.leader
	p.leader = x.Primary().Run
	i := slices.IndexFunc(f.Servers, func(s *server) bool { return s.run() == p.leader })
	if !f.Shape.Operated || p.leader == former || i < 0 || by == nil || by.mon == nil {
		return
	}
	chosen := f.Servers[i]
	for _, s := range f.Servers {
		if !by.watches(name(0), s.addr()) || by.steadySince(s) > f.Now-reconnectMax {
			continue
		}
		lacks := s.beyond(chosen.data)
		if len(lacks) == 0 || len(chosen.beyond(s.data)) > 0 {
			continue
		}
		oldest := lacks[len(lacks)-1].toldAt
		underSet := func(e *effect) bool { return len(e.set.Members) > 0 }
		untraceable := s.salvaged != nil && !slices.ContainsFunc(lacks, underSet)
		p.check.failUnless(bestSurvivor, cmp.Or(voidedByForce.when(oldest < p.forcedAt), placeLost.when(untraceable)),
			"%s is to lead %s, and lacks %d acknowledged writes from %.3f on that %s has", chosen.addr(), x.Number,
			len(lacks), oldest.Seconds(), s.addr())
	}
}

// keepsOtherHistory reports whether s is a disconnected replica that has diverged: it has a write that its primary
// lacks, and their last in-sync sets were issued under different claims (numbered rights to issue such sets).
func (s *server) keepsOtherHistory() bool {
	p, _ := s.n.endpoints[s.primary].(*server)
	if s.strict == nil || !s.up || s.linkUp || s.last == nil || p == nil || !p.up {
		return false
	}
	if p.last == nil && !s.check.f.Shape.Pair { // A new primary of a pair gets no set without s.
		return false
	}
	lacks := func(write *effect) bool { return !p.last.has(write) }
	theirs := p.last.place().Last.Number
	return s.last.set.Number.Claim() != theirs.Claim() && slices.ContainsFunc(s.last.values[:], lacks)
}

// forkNoticed is how long a sentinel that knows a replica may take to report that the replica has diverged.
const forkNoticed = 20 * time.Second

// chooseHistory makes the operator end a fork that has lasted for forkNoticed, by FORCE in favour of either side.
func (f *Fleet) chooseHistory() {
	i, n := slices.IndexFunc(f.Servers, (*server).keepsOtherHistory), f.leader()
	if i < 0 || n == nil || n.tilted() || !n.watches(name(0), f.Servers[i].addr()) {
		f.unforked = f.Now
		return
	}
	if f.Now-f.unforked < forkNoticed {
		return
	}
	s := f.Servers[i]
	if u, _ := n.mon.Usable(name(0)); !strings.Contains(u.Warnings, warning.SyncDiverged.Code) {
		if primary, _ := f.Net.endpoints[s.primary].(*server); s.last.has(primary.last) {
			return // The primary is merely behind in the same history, and a failover has to replace it.
		}
		f.check.fail(lossesTold, "%s keeps writes that its primary lacks, and CKQUORUM is silent", s.addr())
	}
	f.check.failUnless(oneAnswer, historyChosen, "%s keeps writes that its primary lacks", s.addr())
	var to ledger.Addr
	if f.Chance(2) {
		to = hostPort(s.addr())
	}
	f.Logf("%s is asked to end the fork by force, for %q", n.addr(), to.Host)
	f.unforked = f.Now
	n.ask(func(req uint64) monitor.Event {
		return monitor.StartFailover{Req: req, Name: name(0), Force: true, Target: to}
	})
}
