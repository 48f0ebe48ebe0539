package sim

import (
	"slices"
	"strconv"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// strictFaults names the faults that happen only to strict fleets.
var strictFaults = []string{
	"blackout", "stray-order", "primary-unseen", "forced-failover", "folder-copied", "disk-restored", "begun-anew",
	"torn-file", "command-fails", "load-fails", "damaged-file", "stray-writes", "slow-link", "slow-fsync",
	"primary-stranded", "machine-stays-off", "server-busy", "disk-hangs", "stream-dropped",
}

// anyFile picks at random what a restart finds: all data, an older file, or nothing.
func (f *Fleet) anyFile() restart {
	return [...]restart{withAll, withAll, withOld, withNone}[f.Rand.IntN(4)]
}

// blackout kills some or all servers at once.
func (f *Fleet) blackout(t target) {
	all := f.Chance(2)
	for _, s := range f.of(t.p) {
		if s.up && (all || f.Chance(2)) {
			f.killServer(s, f.Between(0, t.away/4), f.anyFile())
		}
	}
}

// strayOrder makes an operator send REPLICAOF or FAILOVER TO directly to a server, naming a random other one.
func (f *Fleet) strayOrder(t target) {
	s, to := t.s, f.Servers[f.Rand.IntN(len(f.Servers))]
	switch {
	case s == to || to.lent || !s.up || s.frozen: // Following a server of the other fleet would copy its data.
	case f.Chance(2):
		f.Logf("%s follows %s, says an operator", s.addr(), to.addr())
		s.follow(to.addr())
	default:
		f.Logf("%s is to hand over to %s, says an operator", s.addr(), to.addr())
		s.beginFailover([]string{"FAILOVER", "TO", to.host, strconv.Itoa(to.port), "TIMEOUT", "2000"})
	}
}

// hidePrimary cuts a primary off from the sentinels only, so that it is replaced while it holds its lease.
func (f *Fleet) hidePrimary(t target) {
	if p := f.primaryOf(t); p != nil {
		f.Logf("no sentinel reaches %s", p.addr())
		for _, n := range f.Nodes {
			f.sever(n.addr(), p.addr(), false, t.away)
		}
	}
}

// strand cuts p off from the other servers, but not from the sentinels.
func (f *Fleet) strand(p *server, away time.Duration) {
	if p == nil {
		return
	}
	f.Logf("no server reaches %s", p.addr())
	for _, s := range f.Servers {
		if s != p {
			f.sever(s.addr(), p.addr(), false, away)
		}
	}
}

// loseMachine simulates a power cut after which one server stays off until the others have resumed without it.
func (f *Fleet) loseMachine(t target) {
	for _, s := range f.Servers {
		away := f.Between(0, syncset.Lease)
		if s == t.s {
			away += 10*time.Second + t.away
		}
		f.killServer(s, away, withAll)
	}
}

// forceFailover sends SENTINEL FAILOVER FORCE. Usually it first creates the need for it: all servers are killed, and
// one stays away.
func (f *Fleet) forceFailover(t target) {
	if !f.Chance(3) {
		for _, s := range f.of(t.p) {
			if s.up && s != t.s {
				f.killServer(s, f.Between(0, syncset.Lease), f.anyFile())
			}
		}
		f.killServer(t.s, 5*syncset.Lease+t.away/2, f.anyFile())
	}
	f.After(f.Between(0, 5*syncset.Lease), t.n.forceFailover)
}

// forceFailover sends the sentinel SENTINEL FAILOVER FORCE.
func (n *node) forceFailover() {
	n.World.Logf("%s is asked to fail %s over by force", n.addr(), name(0))
	n.ask(func(req uint64) monitor.Event { return monitor.StartFailover{Req: req, Name: name(0), Force: true} })
}

// spite occasionally kills, suspends or isolates s just after a step of strict mode's protocol, such as a new in-sync
// set or a pledge (a promise to accept no in-sync set from an earlier sentinel group).
func (f *Fleet) spite(s *server) {
	if !f.check.promises.storm || !f.Chance(5) {
		return
	}
	away := f.Between(0, 4*syncset.Lease)
	f.After(f.Between(0, syncset.Lease>>f.Rand.IntN(9)), func() {
		switch n := f.Rand.IntN(3); {
		case !s.up:
		case n == 0:
			f.killServer(s, away, f.anyFile())
		case n == 1:
			f.freeze(s, away)
		default:
			f.Logf("%s is cut off", s.addr())
			f.isolate(s.addr(), away)
		}
	})
}

// writesFlow checks that a write is acknowledged within the given time, and returns the server that holds the lease.
// The string after names the preceding event, for the failure message.
func (f *Fleet) writesFlow(after string, within time.Duration) *server {
	p := &f.check.promises
	since := f.Now + lookEvery
	if !f.Until(within, func() bool { return p.writtenAt > since }) {
		f.check.fail(writesResume, "no write is acknowledged within %v after %s", within, after)
	}
	serves := func(s *server) bool { return s.up && s.strict.rules.LeaseLeft(s.clock()) > 0 }
	return f.Servers[max(0, slices.IndexFunc(f.Servers, serves))]
}

// reattach makes the operator point every server that no sentinel knows at the primary, so that the fleet has all of
// its replicas again.
func (f *Fleet) reattach() {
	at := f.check.now[name(0)].String()
	for _, s := range f.Servers {
		if s.addr() != at && s.primary != at && !f.known(0, s.addr()) {
			if s.reused {
				f.reclaim(s)
			}
			f.Logf("%s is known to no sentinel, and follows %s, says an operator", s.addr(), at)
			s.follow(at)
		}
	}
}

// recallMember makes the operator take back another fleet's server that occupies the address of an in-sync set member
// for which a new sentinel group is waiting. The sentinels cannot do so: they never reconfigure a server that they have
// not seen in their fleet.
func (f *Fleet) recallMember() {
	if f.Shape.MinSync == 0 || f.Now-max(f.tidied, f.check.promises.writtenAt) < patience {
		return
	}
	for _, s := range f.Servers {
		names := func(o *server) bool { return slices.Contains(ledger.Addresses(o.last.place().Last), s.addr()) }
		if s.primary == foreignPrimary && !f.known(0, s.addr()) && slices.ContainsFunc(f.Servers, names) {
			f.check.failUnless(writesResume, memberReplaced, "another fleet's server is at the address %s", s.addr())
			f.reattach()
		}
	}
}

// allCopy first points unknown servers at the primary (see reattach). It then reports whether all servers replicate
// from the primary that the sentinels name, and the sentinels form one group.
func (f *Fleet) allCopy() bool {
	f.reattach()
	settled, _ := f.Settled(0)
	return settled && f.whole()
}

// cutAllPower kills all servers and sentinels, and restarts them shortly afterwards. The server off, unless nil, stays
// off.
func (f *Fleet) cutAllPower(off *server) {
	f.Logf("everything loses power")
	for _, s := range f.Servers {
		if s == off {
			s.kill()
			continue
		}
		f.killServer(s, f.Between(0, syncset.Lease), map[bool]restart{true: withAll, false: withOld}[s.logs])
	}
	for _, n := range f.Nodes {
		f.killSentinel(target{n: n, away: f.Between(0, syncset.Lease)})
	}
}

// lastFault waits until a strict fleet has settled, injects one fault that must need no operator, and checks that
// writes resume in time.
func (f *Fleet) lastFault() {
	// calm is enough for every server to join the in-sync set.
	const calm, regroup = 12 * time.Second, 30 * time.Second
	f.calm = true
	f.Until(time.Minute, func() bool { return len(f.guests) == 0 }) // Two groups at once may stall a failover.
	if !f.Until(3*time.Minute, f.allCopy) {
		_, why := f.Settled(0)
		f.check.fail(oneAnswer, "no peace three minutes after all servers were pointed at the primary: %s", why)
	}
	f.writesFlow("the faults", regroup)
	f.Run(calm)
	f.Until(regroup, func() bool { return !f.anyNode((*node).tilted) })
	primary, doubted := f.writesFlow("the calm", syncset.Lease), f.check.promises.doubtedAt
	kill := func(s *server, within time.Duration) {
		f.Logf("%s is gone for ever", s.addr())
		s.kill()
		f.writesFlow("the end of "+s.addr(), within)
	}
	failover := max(f.Shape.DownAfter, syncset.Lease) + 2*time.Second
	replica := f.Servers[(slices.Index(f.Servers, primary)+1)%len(f.Servers)]
	switch f.Rand.IntN(7) {
	case 0:
		if f.Chance(2) {
			f.favourSlowReplica(replica, primary)
		}
		kill(primary, failover)
	case 1:
		kill(replica, 3*syncset.Lease/2)
	case 2:
		f.reform()
		f.Until(regroup, f.whole)
		f.Run(calm)
		kill(f.writesFlow("the group has formed again", syncset.Lease), failover)
	case 5:
		f.retire(replica, primary)
		f.Run(calm)
		fallthrough
	case 3:
		var off *server
		if primary.logs && !f.Shape.Pair && f.Chance(2) {
			off = f.Servers[f.Rand.IntN(len(f.Servers))]
		}
		f.cutAllPower(off)
		f.writesFlow("a power cut", regroup)
		if !primary.logs || primary.syncsLate {
			return
		}
	case 6:
		f.strand(primary, time.Hour)
		f.writesFlow("the primary was cut off from its replicas", failover)
	case 4:
		f.Logf("the sentinels are gone for ever")
		for _, n := range f.Nodes {
			n.kill()
		}
		f.Run(3 * syncset.Lease)
		f.writesFlow("the sentinels have ended", syncset.Lease)
	}
	if f.check.promises.doubtedAt != doubted {
		f.check.fail(lossesTold, "HISTORY says that writes may be lost, and no server has lost any")
	}
}

// reform restarts all sentinels without their Raft logs, so that they form a new group.
func (f *Fleet) reform() {
	f.Logf("all sentinels lose their logs")
	f.dissolve()
	for _, n := range f.Nodes {
		f.revive(n)
	}
}

// dissolve kills all sentinels, and deletes their Raft logs.
func (f *Fleet) dissolve() {
	for g := range f.check.groups {
		f.check.dissolved[g] = true
	}
	for _, n := range f.Nodes {
		n.kill()
		n.disk.Lose()
	}
}
