package sim

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// begin starts a fleet whose randomness, including Raft's, all comes from its seed.
func begin(t *testing.T, s Shape) *Fleet {
	t.Helper()
	cryptotest.SetGlobalRandom(t, s.Seed)
	return New(s)
}

// small returns a settled fleet of one primary, two replicas and three sentinels, with a down-after of one second.
func small(t *testing.T, seed uint64) *Fleet {
	t.Helper()
	f := begin(t, Shape{
		Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second, Timeout: 10 * time.Second,
	})
	f.Run(12*time.Second + f.Between(0, 3*time.Second))
	f.mustSettle(t)
	return f
}

func (f *Fleet) mustSettle(t *testing.T) {
	t.Helper()
	why := ""
	settled := func() (ok bool) {
		ok, why = f.Settled(0)
		return ok && f.whole()
	}
	if !f.Until(40*time.Second, settled) {
		t.Fatalf("%s\nseed %d: %s%s", f.Story(), f.Shape.Seed, f.check.failed, why)
	}
}

// primary returns the server that the first running sentinel names as the primary.
func (f *Fleet) primary() *server {
	for _, n := range f.Nodes {
		if n.Alive() {
			return f.Net.endpoints[f.answer(n, 0)].(*server)
		}
	}
	return nil
}

// moved waits until all sentinels answer an address other than from, and returns how long the first and the last took.
func (f *Fleet) moved(t *testing.T, from string) (first, last time.Duration) {
	t.Helper()
	start := f.Now
	count := func() (n, all int) {
		for _, x := range f.Nodes {
			if x.Alive() {
				all++
				if f.answer(x, 0) != from {
					n++
				}
			}
		}
		return n, all
	}
	done := func(so func(n, all int) bool) time.Duration {
		for f.Now < start+30*time.Second && f.check.failed == "" {
			if so(count()) {
				return f.Now - start
			}
			if !f.Step(start + 30*time.Second) {
				break
			}
		}
		t.Fatalf("%s\nseed %d: nothing moved: %s", f.Story(), f.Shape.Seed, f.check.failed)
		return 0
	}
	first = done(func(n, _ int) bool { return n > 0 })
	return first, done(func(n, all int) bool { return n == all })
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	return d[len(d)/2]
}

// TestDeadPrimaryIsReplacedAtOnce measures how long after down-after the sentinels answer the new address.
func TestDeadPrimaryIsReplacedAtOnce(t *testing.T) {
	var first, last []time.Duration
	for seed := range uint64(40) {
		f := small(t, seed)
		old := f.primary()
		old.kill()
		a, b := f.moved(t, old.addr())
		first, last = append(first, a-time.Second), append(last, b-time.Second)
		f.mustSettle(t)
	}
	t.Logf("first: median %v, worst %v; last: median %v, worst %v", median(first), first[39], median(last), last[39])
	if median(first) > 100*time.Millisecond || median(last) > 120*time.Millisecond {
		t.Fatalf("medians %v and %v", first[20], last[20])
	}
	if first[39] > 400*time.Millisecond || last[39] > 400*time.Millisecond {
		t.Fatalf("worst %v and %v", first[39], last[39])
	}
}

// TestPrimaryAndLeaderDieTogether measures the failover time when it includes the election of a new Raft leader.
func TestPrimaryAndLeaderDieTogether(t *testing.T) {
	var last []time.Duration
	for seed := range uint64(40) {
		f := small(t, seed)
		old := f.primary()
		f.leader().kill()
		old.kill()
		_, b := f.moved(t, old.addr())
		last = append(last, b-time.Second)
		f.Mend()
		f.mustSettle(t)
	}
	t.Logf("median %v, worst %v", median(last), last[39])
	if median(last) > 300*time.Millisecond || last[39] > 800*time.Millisecond {
		t.Fatalf("median %v, worst %v", last[20], last[39])
	}
}

// TestOperatorsFailoverLosesNothing requests a failover, coordinated or not, while writes are coming in.
func TestOperatorsFailoverLosesNothing(t *testing.T) {
	for seed := range uint64(20) {
		for _, coordinated := range []bool{false, true} {
			f := small(t, seed)
			old, n := f.primary(), f.Nodes[f.Rand.IntN(3)]
			req := n.ask(func(req uint64) monitor.Event {
				return monitor.StartFailover{Req: req, Name: name(0), Coordinated: coordinated}
			})
			_, last := f.moved(t, old.addr())
			if a, ok := n.answers[req]; !ok || a.Err != nil {
				t.Fatalf("seed %d: the answer is %+v", seed, a)
			}
			f.mustSettle(t)
			if f.check.lost != 0 || last > 200*time.Millisecond {
				t.Fatalf("%s\nseed %d: %d writes lost, %v", f.Story(), seed, f.check.lost, last)
			}
			if f.check.last.By != n.id {
				t.Fatalf("seed %d: another sentinel than the one that was asked drove it", seed)
			}
		}
	}
}

// TestDriverDiesAtEachStep kills the driver right after each entry of a failover. Another sentinel must continue from
// there.
func TestDriverDiesAtEachStep(t *testing.T) {
	steps := map[string]func(f *ledger.Failover) bool{
		"chosen as driver":  func(f *ledger.Failover) bool { return f.State == ledger.Choosing },
		"named a candidate": func(f *ledger.Failover) bool { return f.State == ledger.Promoting },
		"promoted it":       func(f *ledger.Failover) bool { return f.State == ledger.Following },
	}
	for _, step := range sortedKeys(steps) {
		for seed := range uint64(8) {
			f := small(t, seed)
			old := f.primary()
			old.kill()
			var driver *node
			// Go event by event, since a failover state may last for only one.
			for limit := f.Now + 20*time.Second; driver == nil && f.Step(limit); {
				for _, n := range f.Nodes {
					if p := n.book.Primary(name(0)); p.Failover != nil && steps[step](p.Failover) {
						driver = f.sentinel(p.Failover.Driver)
					}
				}
			}
			if driver == nil {
				t.Fatalf("%s\nseed %d: no driver has %s", f.Story(), seed, step)
			}
			driver.kill()
			f.Until(20*time.Second, func() bool {
				p := f.Nodes[0].book.Primary(name(0))
				if !f.Nodes[0].Up {
					p = f.Nodes[1].book.Primary(name(0))
				}
				return p.Failover == nil && p.Addr != hostPort(old.addr())
			})
			if now := f.primary(); now == old || now.primary != "" || f.check.promotions != 1 {
				t.Fatalf("%s\nseed %d: the driver died when it had %s: %s", f.Story(), seed, step, f.check.failed)
			}
			f.Mend()
			f.mustSettle(t)
		}
	}
}

// TestMinorityDecidesNothing cuts one sentinel off from the others and kills the primary. That sentinel must keep
// answering the old address, and must not fail over.
func TestMinorityDecidesNothing(t *testing.T) {
	f := small(t, 3)
	old := f.primary()
	n := f.Nodes[0]
	for _, o := range f.Nodes[1:] {
		f.Net.cut(n.addr(), o.addr())
		f.Net.cut(o.addr(), n.addr())
	}
	old.kill()
	f.Run(100 * time.Millisecond)
	for _, s := range f.Servers {
		f.Net.cut(s.addr(), f.Nodes[1].addr())
		f.Net.cut(s.addr(), f.Nodes[2].addr())
	}
	// The other two see no server, so they find no candidate. The isolated sentinel sees all servers, but may not decide.
	f.Run(20 * time.Second)
	for _, n := range f.Nodes {
		if a := f.answer(n, 0); a != old.addr() {
			t.Fatalf("%s answers %s\n%s", n.addr(), a, f.Story())
		}
	}
	req := n.ask(func(req uint64) monitor.Event { return monitor.StartFailover{Req: req, Name: name(0)} })
	f.Run(time.Second)
	if a := n.answers[req]; !errors.Is(a.Err, monitor.ErrNoQuorum) {
		t.Fatalf("the answer to FAILOVER in a minority is %v", a.Err)
	}
	if u, _ := n.mon.Usable(name(0)); u.Group {
		t.Fatal("a sentinel in a minority says that it could decide")
	}
	f.Mend()
	f.mustSettle(t)
}

// TestTwoGroupsOneActs lets an isolated sentinel with bootstrap-expect 1 form a group by itself, beside the group of
// the others. When they have met and the primary dies, one group must fail it over and the other must follow.
func TestTwoGroupsOneActs(t *testing.T) {
	f := begin(t, Shape{
		Seed: 6, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 1, DownAfter: time.Second, Timeout: 10 * time.Second,
		Expect: 1,
	})
	alone := f.Nodes[2]
	for at := range f.Net.endpoints {
		f.Net.cut(alone.addr(), at)
		f.Net.cut(at, alone.addr())
	}
	if !f.Until(30*time.Second, func() bool { return len(f.check.groups) == 2 }) {
		t.Fatalf("%s\nthere are %d groups", f.Story(), len(f.check.groups))
	}
	clear(f.Net.cuts)
	f.Run(5 * time.Second)
	old := f.primary()
	old.kill()
	f.moved(t, old.addr())
	f.Run(5 * time.Second)
	for _, n := range f.Nodes {
		if a, want := f.answer(n, 0), f.answer(f.Nodes[0], 0); a != want {
			t.Fatalf("%s\n%s answers %s, another %s", f.Story(), n.addr(), a, want)
		}
	}
	if f.check.promotions != 1 {
		t.Fatalf("%s\n%d promotions", f.Story(), f.check.promotions)
	}
	f.force(f.Nodes[0], nil)
	f.Mend()
	f.mustSettle(t)
}

// TestForgedHelloChangesNoAddress sends hellos that would make a stock sentinel switch to another primary.
func TestForgedHelloChangesNoAddress(t *testing.T) {
	f := small(t, 4)
	old := f.primary()
	for _, n := range f.Nodes {
		id := strings.Repeat("f", 40)
		for _, primary := range []string{old.host, "10.6.6.7"} { // The first hello only introduces the sender.
			n.step(monitor.HelloHeard{Payload: "10.6.6.6,26379," + id + ",9999," + name(0) + "," + primary + ",6379,9999"})
		}
	}
	f.Run(10 * time.Second)
	for _, n := range f.Nodes {
		if a := f.answer(n, 0); a != old.addr() || n.mon.State().CurrentEpoch > 10 {
			t.Fatalf("%s answers %s at epoch %d", n.addr(), a, n.mon.State().CurrentEpoch)
		}
		if list, _ := n.mon.Sentinels(name(0)); len(list) != 3 {
			t.Fatalf("%s knows %d sentinels: the forged one was not announced", n.addr(), len(list))
		}
	}
}

// TestForeignNodeIsNeverPromoted puts a replica of another fleet at a replica's address, with the largest offset.
func TestForeignNodeIsNeverPromoted(t *testing.T) {
	for seed := range uint64(10) {
		f := small(t, seed)
		old := f.primary()
		i := slices.IndexFunc(f.Servers, func(s *server) bool { return s != old })
		foreign := f.Servers[i]
		foreign.estrange()
		foreign.priority = 1
		f.Run(2 * time.Second)
		old.kill()
		f.moved(t, old.addr())
		if f.primary() == foreign {
			t.Fatalf("%s\nseed %d: the foreign node was promoted", f.Story(), seed)
		}
	}
}

// TestRebornPrimaryCostsNoData restarts a primary without its data before any sentinel finds it down. Its replicas must
// keep their data, and one of them must take over.
func TestRebornPrimaryCostsNoData(t *testing.T) {
	for seed := range uint64(10) {
		f := small(t, 2*seed)
		old := f.primary()
		had := old.data
		old.kill()
		f.Run(moment)
		old.start(withNone)
		f.Run(time.Second)
		f.mustSettle(t)
		if now := f.primary(); now.origin != had.origin || now.size < had.size {
			t.Fatalf("%s\nseed %d: %+v is left of %+v", f.Story(), seed, now.data, had)
		}
	}
}

// TestClocksMayJump moves every wall clock by hours. The sentinels must not react, and the servers must keep saving.
func TestClocksMayJump(t *testing.T) {
	f := small(t, 5)
	entries := f.check.entries
	for i, n := range f.Nodes {
		n.skew = time.Duration(i-1) * 5 * time.Hour
	}
	for i, s := range f.Servers {
		s.skew = time.Duration(2*i-1) * 5 * time.Hour
	}
	f.Run(30 * time.Second)
	if f.check.entries != entries {
		t.Fatalf("entries came of it:\n%s", f.Story())
	}
	for _, n := range f.Nodes {
		if tilted, _, total := n.mon.Tilt(); tilted || total != 0 {
			t.Fatalf("%s is in TILT", n.addr())
		}
	}
}

// TestStorm fails a hundred of two hundred primaries at once.
func TestStorm(t *testing.T) {
	f := begin(t, Shape{
		Seed: 1, Sentinels: 3, Primaries: 200, Replicas: 2, Quorum: 2, DownAfter: 2 * time.Second, Timeout: 10 * time.Second,
	})
	f.Run(15 * time.Second)
	var old []string
	for p := range 100 {
		old = append(old, f.answer(f.Nodes[0], p))
		f.of(p)[0].kill()
	}
	start := f.Now
	done := f.Until(15*time.Second, func() bool {
		for p := range old {
			for _, n := range f.Nodes {
				if l := n.book.Primary(name(p)); f.answer(n, p) == old[p] || l.Failover != nil {
					return false
				}
			}
		}
		return true
	})
	above := f.Now - start - f.Shape.DownAfter
	t.Logf("all ended %v above detection, %d entries", above, f.check.entries)
	if !done || above > 10*time.Second {
		t.Fatalf("%s\nnot all ended: %s", f.Story(), f.check.failed)
	}
}

// TestSurvivorOfASwitchoverIsFound checks that a sentinel still sends hellos, so that a new sentinel can find it, after
// its group has lost its majority in the middle of a coordinated failover.
func TestSurvivorOfASwitchoverIsFound(t *testing.T) {
	f := small(t, 1)
	survivor, newcomer := f.Nodes[0], f.Nodes[1]
	survivor.ask(func(req uint64) monitor.Event {
		return monitor.StartFailover{Req: req, Name: name(0), Coordinated: true}
	})
	for survivor.book.Primary(name(0)).Failover == nil && f.Step(f.Now+time.Second) {
	}
	for _, n := range f.Nodes[1:] {
		n.kill()
	}
	f.install(newcomer)
	f.revive(newcomer)
	if !f.Until(10*time.Second, func() bool { return newcomer.hasMet(name(0), survivor) }) {
		t.Fatalf("%s\n%s", f.Story(), f.check.failed)
	}
}
