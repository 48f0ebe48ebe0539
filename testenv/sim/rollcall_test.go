package sim

import (
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// TestChecksForetellWhatTheSentinelsDo breaks sentinels at random, and compares CKQUORUM with what their Raft group
// really does when the primary or its machine dies.
func TestChecksForetellWhatTheSentinelsDo(t *testing.T) {
	outcomes := map[bool]int{}
	for seed := range uint64(60) {
		f := withSentinelBesidePrimary(t, seed)
		asked, primary, withMachine := f.Nodes[f.Rand.IntN(len(f.Nodes))], f.primary(), f.Chance(2)
		others := slices.DeleteFunc(slices.Clone(f.Nodes), func(n *node) bool { return n == asked })
		for range 1 + f.Rand.IntN(len(f.Nodes)) {
			f.Rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
			f.handicap(others[0], others[1])
		}
		f.runUnchecked(35 * time.Second)
		u, _ := asked.mon.Usable(name(0))
		foretold := isOK(u) && !(withMachine && strings.Contains(u.Warnings, "without the machine of "+primary.addr()))
		primary.kill()
		if withMachine && f.Nodes[0].Up {
			f.Nodes[0].kill()
		}
		f.runUnchecked(20 * time.Second)
		promoted := slices.ContainsFunc(f.Servers, func(s *server) bool { return s.up && s.primary == "" })
		outcomes[promoted]++
		if promoted != foretold {
			t.Fatalf("%s\nseed %d: %s says %+v; its machine dies with the primary: %t; a replica is promoted: %t",
				f.Story(), seed, asked.addr(), u, withMachine, promoted)
		}
	}
	if min(outcomes[true], outcomes[false]) < 10 {
		t.Errorf("the trials are one-sided: %v", outcomes)
	}
}

// withSentinelBesidePrimary returns a settled fleet whose first sentinel is on the primary's machine.
func withSentinelBesidePrimary(t *testing.T, seed uint64) *Fleet {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed)
	w := virtual.NewWorld(seed)
	s := Shape{Seed: seed, Primaries: 1, Replicas: 2, DownAfter: time.Second, Timeout: 10 * time.Second}
	s.Sentinels, s.Quorum = 3+w.Rand.IntN(3), 2+w.Rand.IntN(2)
	f := newFleet(w, newNetwork(w), s, 0)
	first := f.Nodes[0]
	first.host = f.Servers[0].host
	first.at = first.host + ":26379"
	f.Net.endpoints[first.at] = first
	f.begin()
	f.Run(15 * time.Second)
	f.mustSettle(t)
	return f
}

// handicap gives n a lasting fault, which may be in its link to other.
func (f *Fleet) handicap(n, other *node) {
	switch kind := f.Rand.IntN(6); {
	case !n.Up:
	case kind == 0:
		f.Logf("fault: the disk of %s hangs", n.addr())
		n.Slow = time.Hour
	case kind == 1:
		f.Logf("fault: %s removes the name", n.addr())
		n.ask(func(req uint64) monitor.Event { return monitor.RemovePrimary{Req: req, Name: name(0)} })
	case kind == 2:
		f.Logf("fault: %s has too high a quorum", n.addr())
		n.ask(func(req uint64) monitor.Event {
			return monitor.SetPrimary{Req: req, Name: name(0), Options: []monitor.Option{{Name: "quorum", Value: "9"}}}
		})
	case kind == 3:
		f.Logf("fault: %s dies", n.addr())
		n.kill()
	default:
		f.Logf("fault: %s does not reach %s", n.addr(), other.addr())
		f.Net.cut(n.addr(), other.addr())
	}
}

// runUnchecked lets time pass whatever the checks find, since they expect faults to end.
func (f *Fleet) runUnchecked(d time.Duration) {
	end := f.Now + d
	for stepped := true; stepped; {
		stepped = f.Step(end)
	}
}
