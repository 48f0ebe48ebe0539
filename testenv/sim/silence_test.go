package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

const longFault = 4 * time.Second

// timed returns a settled fleet of three machines with the recovery time within.
func timed(t *testing.T, seed uint64, within time.Duration, minSync int) *Fleet {
	t.Helper()
	f := begin(t, Shape{
		Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: 5 * time.Second,
		RecoverWithin: within, Timeout: 20 * time.Second, MinSync: minSync,
	})
	for _, s := range f.Servers {
		s.priority = 100
	}
	f.Run(12*time.Second + f.Between(0, time.Second))
	f.mustSettle(t)
	return f
}

// longestPause runs the fleet for the duration span, and returns the longest time without an acknowledged write.
func (f *Fleet) longestPause(span time.Duration) (longest time.Duration) {
	for began := f.Now; f.Now < began+span && f.check.failed == ""; {
		f.Run(moment)
		longest = max(longest, f.Now-max(f.check.promises.writtenAt, began))
	}
	return longest
}

// singleFaults strike the server s, alone or with the leading sentinel.
var singleFaults = map[string]func(f *Fleet, s *server){
	"kill": func(f *Fleet, s *server) {
		s.kill()
		f.leader().kill()
	},
	"freeze": func(f *Fleet, s *server) {
		f.freeze(s, time.Hour)
		f.leader().Stop()
	},
	"cut": func(f *Fleet, s *server) {
		f.isolate(s.addr(), time.Hour)
		f.isolate(f.leader().addr(), time.Hour)
	},
	"cut from the servers": func(f *Fleet, s *server) { f.strand(s, time.Hour) },
	"hanging disk":         func(f *Fleet, s *server) { f.hangDisk(s, time.Hour) },
}

func TestNoSingleFaultOutlastsTheRecoveryTime(t *testing.T) {
	for _, within := range []time.Duration{800 * time.Millisecond, 1500 * time.Millisecond} {
		for n, fault := range sortedKeys(singleFaults) {
			for victim := range 2 {
				f := timed(t, uint64(2*n+victim), within, 1)
				singleFaults[fault](f, f.Servers[victim])
				limit := within
				if fault == "kill" {
					limit = 300 * time.Millisecond
				}
				if pause := f.longestPause(longFault); pause > limit || f.check.failed != "" {
					t.Errorf("%s of server %d holds clients for %v of %v. %s", fault, victim, pause, limit, f.check.failed)
				}
			}
		}
	}
}

// TestLateOrderToDetachIsTakenBack has the replicas get the order of a failover that has been given up, as they do
// when they wake from a fault of all servers.
func TestLateOrderToDetachIsTakenBack(t *testing.T) {
	const within = 1500 * time.Millisecond
	for seed := range uint64(4) {
		f := timed(t, seed, within, 1)
		p := f.primary()
		for _, s := range f.Servers[1:] {
			s.obey(syncset.Order{Verb: syncset.Detach, Last: s.last.place().Last.Number}.String())
			if !s.isDetached() {
				t.Fatalf("%s ignores the order", s.addr())
			}
		}
		if pause := f.longestPause(longFault); pause > within/3 || f.primary() != p || f.check.failed != "" {
			t.Fatalf("%s\nclients wait for %v, and %s leads. %s", f.Story(), pause, f.primary().addr(), f.check.failed)
		}
	}
}

func TestDroppedFlowsAreReplacedWithoutAFailover(t *testing.T) {
	const within = 800 * time.Millisecond
	for _, upOnly := range []bool{false, true} {
		f := timed(t, 2, within, 1)
		p := f.primary()
		for _, r := range f.Servers[1:] {
			f.dropStream(r, upOnly)
		}
		for _, c := range p.conns {
			c.dropped = c.detached == upOnly
		}
		pause := f.longestPause(2 * longFault)
		if pause > within || f.primary() != p || slices.ContainsFunc(f.Servers, (*server).isStreamDropped) {
			t.Fatalf("%s\nclients wait for %v, and %s leads. %s", f.Story(), pause, f.primary().addr(), f.check.failed)
		}
		f.freeze(p, time.Hour)
		if pause := f.longestPause(longFault); pause > within {
			t.Fatalf("%s\nthe next fault holds clients for %v", f.Story(), pause)
		}
	}
}

func TestBusyIsNotDead(t *testing.T) {
	const within = 800 * time.Millisecond
	for minSync := range 2 {
		f := timed(t, 2, within, minSync)
		p := f.primary()
		for _, busy := range [][]*server{f.Servers[:1], f.Servers[1:], f.Servers} {
			for _, s := range busy {
				f.occupy(s, longFault)
			}
			f.Run(longFault + time.Second)
		}
		if f.check.promotions > 0 || f.check.failed != "" {
			t.Fatalf("%s\na busy server costs a failover. %s", f.Story(), f.check.failed)
		}
		f.occupy(p, time.Hour)
		if first, last := f.moved(t, p.addr()); first < f.Shape.DownAfter-moment || last > f.Shape.DownAfter+within {
			t.Fatalf("%s\nan endless command is given up after %v to %v", f.Story(), first, last)
		}
	}
}

func TestBusyPrimaryThatFreezesIsDead(t *testing.T) {
	const within = 800 * time.Millisecond
	for minSync := range 2 {
		f := timed(t, 2, within, minSync)
		p := f.primary()
		f.occupy(p, time.Hour)
		f.Run(2 * time.Second)
		f.freeze(p, time.Hour)
		if _, last := f.moved(t, p.addr()); last > within {
			t.Fatalf("%s\nthe sentinels move after %v", f.Story(), last)
		}
	}
}

func TestStockPrimaryKeepsDownAfter(t *testing.T) {
	f := timed(t, 1, time.Second, 0) // An odd seed has stock servers.
	if record := f.Nodes[0].record(name(0)).items; !strings.Contains(strings.Join(record, " "), "[no-liveness]") {
		t.Errorf("no warning is in %q", record)
	}
	p := f.primary()
	f.freeze(p, time.Hour)
	if first, _ := f.moved(t, p.addr()); first < f.Shape.DownAfter-moment {
		t.Fatalf("%s\nthe sentinels move after %v", f.Story(), first)
	}
}

func TestFailoverThatCouldNotServeWaits(t *testing.T) {
	for state, disable := range map[string]func(*Fleet, *server){
		"dead": func(_ *Fleet, s *server) { s.kill() },
		"in a full sync": func(f *Fleet, s *server) {
			s.large = true
			f.killServer(s, moment, withNone)
		},
	} {
		f := timed(t, 4, time.Second, 1)
		p := f.primary()
		disable(f, f.Servers[2])
		f.Run(2 * time.Second)
		f.freeze(p, longFault)
		if pause := f.longestPause(longFault + 2*time.Second); f.primary() != p || pause > longFault+3*time.Second/2 {
			t.Fatalf("%s\nwith a replica %s, a stall costs %v, and %s leads", f.Story(), state, pause, f.primary().addr())
		}
		f.freeze(p, time.Hour)
		f.Run(2 * time.Second)
		for _, n := range f.Nodes {
			if text, ok := n.checkQuorum(); ok && f.primary() == p {
				t.Errorf("with a replica %s nothing is served, and CKQUORUM on %s says OK: %s", state, n.addr(), text)
			}
		}
		if !f.Until(f.Shape.Timeout+2*time.Second, func() bool { return f.primary() != p }) {
			t.Fatalf("%s\nwith a replica %s, the wait has no end. %s", f.Story(), state, f.check.failed)
		}
	}
}
