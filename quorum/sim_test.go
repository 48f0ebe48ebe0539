package quorum_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/quorum/core"
)

var (
	simSeeds = flag.Int("seeds", 20, "how many seeds TestSim runs")
	simSeed  = flag.Uint64("seed", 1, "the first of them")
)

// TestSim subjects fleets to faults of every kind, while fleet checks its invariants: equal entries at equal indexes,
// nothing applied twice, and only one group. Once the faults end, every node must be a voter of one group again, and
// have every entry that was ever acknowledged.
func TestSim(t *testing.T) {
	for seed := *simSeed; seed < *simSeed+uint64(*simSeeds); seed++ {
		ok := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			defer func() {
				if p := recover(); p != nil {
					t.Fatalf("seed %d: %v", seed, p)
				}
			}()
			newSim(t, seed).live()
		})
		if !ok {
			t.Fatalf("repeat with: go test ./quorum -run TestSim -seeds 1 -seed %d", seed)
		}
	}
}

// living returns the nodes that have not been replaced.
func (s *sim) living() []*node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return n.left })
}

// revive starts a node that is down, unless it has been replaced.
func (n *node) revive() {
	if !n.Up && !n.left {
		n.start()
	}
}

// sim is a fleet with random load and random faults.
type sim struct {
	*fleet
	proposals int
	padding   int
	// quiet stops the load.
	quiet bool
	// wiped counts the disks or votes lost since all nodes last agreed on their group. It stays a minority of the
	// votes.
	wiped     int
	lostAt    time.Duration
	recreated int
}

func newSim(t *testing.T, seed uint64) *sim {
	s := &sim{fleet: newFleet(t, seed, 0, quorum.Expect{})}
	size := 3 + s.Rand.IntN(3)
	s.expect.Sentinels = size/2 + 1 + s.Rand.IntN(size-size/2)
	if s.Rand.IntN(2) == 0 { // Derive the expected group size from a quorum, as a sentinel does.
		s.expect = quorum.Expect{Sentinels: 2*s.expect.Sentinels - 1, Least: s.expect.Sentinels}
	}
	for i := range size {
		s.add(string(rune('a' + i)))
	}
	worst := time.Duration(1+s.Rand.IntN(60)) * time.Millisecond
	s.Delay = func() time.Duration {
		d := time.Duration(s.Rand.Int64N(int64(worst))) + 50*time.Microsecond
		if s.Rand.IntN(200) == 0 {
			d *= 20 // A few messages are very late.
		}
		return d
	}
	if s.Rand.IntN(2) == 0 {
		s.padding = 8 << 10 // Entries this large trigger snapshots, which are sent to members that were away.
	}
	if s.Rand.IntN(2) == 0 {
		s.forget = 10 * time.Second
	}
	s.secret = s.Rand.IntN(2) == 0
	s.Loss, s.Double = s.Rand.Float64()*0.1, s.Rand.Float64()*0.05
	return s
}

func (s *sim) live() {
	for _, n := range s.nodes {
		s.After(time.Duration(s.Rand.Int64N(int64(3*time.Second))), n.revive)
	}
	s.load()
	for end := s.Now + time.Duration(20+s.Rand.IntN(40))*time.Second; s.Now < end; {
		s.run(time.Duration(s.Rand.Int64N(int64(1500 * time.Millisecond))))
		s.misfortune(16)
	}
	s.recover()
}

// load keeps making proposals and confirmed reads on random nodes.
func (s *sim) load() {
	s.After(time.Duration(s.Rand.Int64N(int64(200*time.Millisecond))), func() {
		if s.quiet {
			return
		}
		n := s.nodes[s.Rand.IntN(len(s.nodes))]
		if n.Up && !n.Stopped {
			if s.Rand.IntN(4) == 0 {
				s.confirm(n)
			} else {
				s.proposals++
				n.propose(fmt.Sprintf("%s-%d", n.id, s.proposals), s.padding, func(core.Answer) {})
			}
		}
		s.load()
	})
}

// confirm checks that a confirmed read sees what was acknowledged before it was asked for.
func (s *sim) confirm(n *node) {
	before := make([]string, 0, len(s.acked))
	for data := range s.acked {
		before = append(before, data)
	}
	n.Ask(func(token any) core.Input { return core.Confirm{Token: token} }, func(a core.Answer) {
		if a.Err != nil {
			return
		}
		for _, data := range before {
			if !n.machine.have[data] {
				s.t.Fatalf("%v %s: confirmed, without %q, which was acknowledged before", s.Now, n.id, data)
			}
		}
	})
}

// misfortune injects or heals one random fault. It picks among the cases below whose number is less than kinds.
func (s *sim) misfortune(kinds int) {
	n, other := s.nodes[s.Rand.IntN(len(s.nodes))], s.nodes[s.Rand.IntN(len(s.nodes))]
	if n.left || other.left {
		return
	}
	switch s.Rand.IntN(kinds) {
	case 0, 1:
		if n.Up {
			n.crash()
		}
	case 2, 3, 4:
		n.revive()
	case 5:
		s.cut[[2]string{n.id, other.id}] = true
	case 6:
		s.cut[[2]string{n.id, other.id}], s.cut[[2]string{other.id, n.id}] = true, true
	case 7, 8:
		clear(s.cut)
	case 9:
		if n.Up && !n.Stopped {
			n.Stop()
			s.After(time.Duration(s.Rand.Int64N(int64(4*time.Second))), func() {
				if n.Stopped {
					n.Resume()
				}
			})
		}
	case 10:
		n.Slow = time.Duration(1+s.Rand.IntN(1500)) * time.Millisecond
	case 11:
		n.Slow = time.Millisecond
		if l := s.leader(); l != nil && s.Rand.IntN(2) == 0 {
			l.Step(core.Transfer{Token: 0, ID: other.id})
		}
	case 12:
		if s.lose() {
			n.crash()
			n.mem = vfs.NewMem()
		}
	case 14, 15: // Recreate a node; half of the time it is the leader.
		if l := s.leader(); l != nil && s.Rand.IntN(2) == 0 {
			n = l
		}
		if s.lose() {
			s.recreated++
			x := s.recreate(n, fmt.Sprintf("%c%d", n.id[0], s.recreated))
			s.After(time.Duration(s.Rand.Int64N(int64(3*time.Second))), x.revive)
		}
	case 13:
		if n.Up && !n.Stopped && s.whole() && s.lose() { // The removed node cannot vote until it has rejoined.
			n.Ask(func(token any) core.Input { return core.Remove{Token: token, At: s.wall(), ID: other.id} },
				func(core.Answer) {})
		}
	}
}

// lose reports whether another disk or vote may be lost, and if so counts it. Fewer than half of the votes may be lost
// since all nodes last agreed on their group. None may be lost during a joint configuration, which needs a majority
// of the old voters too.
func (s *sim) lose() bool {
	if s.whole() && s.Now-s.lostAt > 10*time.Second { // After 10 s, a removal in progress would have shown.
		s.wiped = 0
	}
	l := s.leader()
	if s.wiped == 0 && !s.whole() || l == nil || s.status(l).Changing || 2*(s.wiped+1) >= s.status(l).Voters {
		return false
	}
	s.wiped, s.lostAt = s.wiped+1, s.Now
	return true
}

// recover heals all faults, and requires the fleet to recover completely.
func (s *sim) recover() {
	clear(s.cut)
	s.quiet = true
	s.Loss = 0
	s.Double = 0
	for _, n := range s.nodes {
		n.Slow = time.Millisecond
		if n.Stopped {
			n.Resume()
		}
		n.revive()
	}
	healed := func() bool {
		for _, n := range s.nodes {
			if s.status(n).Removed { // A node that an operator removed rejoins only after a restart.
				n.crash()
				n.start()
			}
		}
		return s.whole()
	}
	s.until(2*time.Minute, "every sentinel is a member again", healed)
	for _, n := range s.living() {
		n.propose("last-"+n.id, 0, func(core.Answer) {})
	}
	s.run(10 * time.Second)
	s.until(2*time.Minute, "every sentinel is a member still", healed)
	if len(s.acked) == 0 {
		s.t.Fatal("nothing was ever acknowledged")
	}
	for _, n := range s.living() {
		for data := range s.acked {
			if !n.machine.have[data] {
				s.t.Fatalf("%s: %q was acknowledged and is lost", n.id, data)
			}
		}
	}
	for _, n := range s.living() {
		if n.machine.hash != s.living()[0].machine.hash {
			s.t.Fatal("machines differ")
		}
	}
}

// TestSimForming simulates only the first seconds of many fleets, with every fault that can affect how sentinels agree
// to form a group: links are cut and healed, messages are late, disks are slow, processes crash and pause, and
// latecomers have lower myids.
func TestSimForming(t *testing.T) {
	for seed := *simSeed; seed < *simSeed+2*uint64(*simSeeds); seed++ {
		ok := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			s := newSim(t, seed)
			s.expect, s.quiet = quorum.Expect{Sentinels: len(s.nodes)/2 + 1}, true
			for _, n := range s.nodes {
				s.After(time.Duration(s.Rand.Int64N(int64(3*time.Second))), n.revive)
				n.Slow = time.Duration(1+s.Rand.IntN(1000)) * time.Millisecond
			}
			for end := s.Now + 15*time.Second; s.Now < end; {
				s.run(time.Duration(s.Rand.Int64N(int64(400 * time.Millisecond))))
				s.misfortune(11)
			}
			s.recover()
			if len(s.formed) != 1+len(s.dissolved) {
				t.Errorf("groups formed: %v", s.formed)
			}
		})
		if !ok {
			t.Fatalf("repeat with: go test ./quorum -run TestSimForming -seeds 1 -seed %d", seed)
		}
	}
}

// TestSilentLeader measures how long it takes to replace a leader that falls silent. Its connections stay open, so only
// a timeout can detect it.
func TestSilentLeader(t *testing.T) {
	var all []time.Duration
	for seed := range uint64(100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			f := newFleet(t, seed, 3, quorum.Expect{Sentinels: 3})
			for _, n := range f.nodes {
				n.start()
			}
			f.until(20*time.Second, "a whole fleet", f.whole)
			f.run(time.Duration(f.Rand.Int64N(int64(time.Second))))
			l := f.leader()
			l.Stop()
			began := f.Now
			f.until(5*time.Second, "another leader", func() bool { return f.leader() != nil && f.leader() != l })
			all = append(all, f.Now-began)
		})
	}
	slices.Sort(all)
	median := all[len(all)/2]
	most := all[len(all)*9/10]
	worst := all[len(all)-1]
	t.Logf("another leader after %v (median), %v (9 of 10), %v (worst)", median, most, worst)
	if most > time.Second || worst > 3*time.Second { // Two members whose clocks tick together may split the vote twice.
		t.Error("it took too long")
	}
}
