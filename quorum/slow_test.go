package quorum_test

import (
	"fmt"
	"testing"
	"testing/cryptotest"
	"time"

	"valkey/quorum"
	"valkey/quorum/core"
)

// TestSlowDisks slows some disks down, in some cases kills members, and expects decisions within a few syncs, without
// repeated elections. A write takes between once and twice the given time.
func TestSlowDisks(t *testing.T) {
	cases := []struct {
		name string
		size int
		// slow is the number of members with slow disks.
		slow int
		// leaderSlow takes the slow members from the start of the list, which has the leader, instead of from its end.
		leaderSlow bool
		// kill is the number of members that crash, taken from the opposite end of the list.
		kill int
		// forming makes the disks slow from the start.
		forming bool
	}{
		{name: "all", size: 3, slow: 3, leaderSlow: true},
		{name: "all and the leader dies", size: 3, slow: 3, kill: 1},
		{name: "all of five and two die", size: 5, slow: 5, kill: 2},
		{name: "one whose vote is needed", size: 3, slow: 1, kill: 1},
		{name: "three of five", size: 5, slow: 3, kill: 1},
		{name: "the leader's", size: 3, slow: 1, leaderSlow: true},
		{name: "the leader's and a follower dies", size: 3, slow: 1, leaderSlow: true, kill: 1},
		{name: "all while forming", size: 3, slow: 3, forming: true},
		{name: "the founder's while forming", size: 3, slow: 1, leaderSlow: true, forming: true},
		{name: "one while forming", size: 3, slow: 1, forming: true},
	}
	for _, c := range cases {
		for _, sync := range []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, 2 * time.Second} {
			for seed := range uint64(*simSeeds / 4) {
				t.Run(fmt.Sprint(c.name, "/", sync, "/", seed), func(t *testing.T) {
					cryptotest.SetGlobalRandom(t, seed)
					f := newFleet(t, seed, c.size, quorum.Expect{Sentinels: c.size})
					slow, dying := f.nodes[c.size-c.slow:], f.nodes[:c.kill]
					if c.leaderSlow {
						slow, dying = f.nodes[:c.slow], f.nodes[c.size-c.kill:]
					}
					slowDown := func() {
						for _, n := range slow {
							n.Slow = sync
						}
					}
					if c.forming {
						slowDown()
					}
					for _, n := range f.nodes {
						n.start()
					}
					f.until(5*time.Second+20*sync, "a whole fleet", f.whole)
					slowDown()
					for _, n := range dying {
						n.crash()
					}
					decideSlowly(t, f, f.nodes[c.size/2], sync)
				})
			}
		}
	}
}

// decideSlowly proposes five entries, one after the other.
func decideSlowly(t *testing.T, f *fleet, by *node, sync time.Duration) {
	t.Helper()
	term, limit := f.status(by).Term, 3*time.Second+16*sync // The first proposal may need an election.
	for i := range 5 {
		tries := 0
		waiting := false
		applied := len(by.machine.have)
		f.until(limit, "an entry is applied", func() bool {
			if !waiting { // A proposal times out after a while, so retry it.
				waiting, tries = true, tries+1
				by.propose(fmt.Sprint("entry", i, "-", tries), 0, func(core.Answer) { waiting = false })
			}
			return len(by.machine.have) > applied
		})
	}
	if s := f.status(by); s.Term > term+3 || !s.InContact {
		t.Errorf("from term %d to %+v\n%s", term, s, f.describe())
	}
}

// Members whose disks hang still answer heartbeats, so the member with a working disk is in contact but nothing is
// decided.
func TestStatusNamesTheDisksOfOthers(t *testing.T) {
	for sound := range 2 { // The working disk is first the leader's, then a follower's.
		cryptotest.SetGlobalRandom(t, 1)
		f := newFleet(t, 1, 3, quorum.Expect{Sentinels: 3})
		for _, n := range f.nodes {
			n.start()
		}
		f.until(20*time.Second, "a whole fleet", f.whole)
		n := f.nodes[sound]
		f.run(time.Minute)
		for _, other := range f.nodes {
			if other != n {
				other.Slow = time.Hour
			}
		}
		n.propose("entry", 0, func(core.Answer) {})
		f.run(time.Second)
		if f.status(n).Disk != quorum.DiskOK {
			t.Errorf("blamed after a second\n%s", f.describe())
		}
		f.run(30 * time.Second)
		if s := f.status(n); s.Disk != quorum.DiskOthersStuck {
			t.Errorf("not named\n%s", f.describe())
		}
	}
}

// A follower whose disk hangs still hears its leader, but must report that it is behind.
func TestFollowerWithAHungDiskIsBehind(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	f := newFleet(t, 1, 3, quorum.Expect{Sentinels: 3})
	for _, n := range f.nodes {
		n.start()
	}
	f.until(20*time.Second, "a whole fleet", f.whole)
	leader, hung := f.leader(), f.nodes[0]
	if hung == leader {
		hung = f.nodes[1]
	}
	hung.Slow = 15 * time.Second
	leader.propose("entry", 0, func(core.Answer) {})
	f.until(time.Second, "it is behind", func() bool { return f.status(hung).Behind })
	if !f.status(hung).InContact || f.status(leader).Behind {
		t.Fatalf("a late write counts as a lost contact, or the leader is blamed\n%s", f.describe())
	}
	f.until(11*time.Second, "it is out of contact", func() bool { return !f.status(hung).InContact })
	hung.Slow = time.Millisecond
	f.until(time.Minute, "it has caught up", func() bool { return f.status(hung).InContact && !f.status(hung).Behind })
}

func TestStatusNamesTheDisk(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	f := newFleet(t, 1, 3, quorum.Expect{Sentinels: 3})
	for _, n := range f.nodes {
		n.start()
	}
	f.until(20*time.Second, "a whole fleet", f.whole)
	n := f.leader()
	for i, step := range []struct {
		sync time.Duration
		want quorum.Disk
	}{{600 * time.Millisecond, quorum.DiskSlow}, {15 * time.Second, quorum.DiskStuck}} {
		n.Slow = step.sync
		n.propose(fmt.Sprint("entry", i), 0, func(core.Answer) {})
		f.until(20*time.Second, "the disk is named", func() bool { return f.status(n).Disk == step.want })
		f.run(3 * time.Second)
		if l := f.leader(); l == nil || l == n || f.status(l).Disk != quorum.DiskOK {
			t.Fatalf("a quicker member does not lead\n%s", f.describe())
		}
		n.Slow = time.Millisecond
		f.until(time.Minute, "an idle disk has recovered", func() bool { return f.status(n).Disk == quorum.DiskOK })
	}
}

// A leader applies no entry before its own disk has it, so it cannot act on an urgent one.
func TestHurriedLeaderYieldsOnlyToFasterDisks(t *testing.T) {
	for _, areAllSlow := range []bool{false, true} {
		cryptotest.SetGlobalRandom(t, 1)
		f := newFleet(t, 1, 3, quorum.Expect{Sentinels: 3})
		for _, n := range f.nodes {
			n.start()
		}
		f.until(20*time.Second, "a whole fleet", f.whole)
		leader := f.leader()
		for _, n := range f.nodes {
			if n == leader || areAllSlow {
				n.Slow = 400 * time.Millisecond
			}
		}
		leader.propose("entry", 0, func(core.Answer) {})
		for range 25 {
			leader.Arrive(0, core.Hurry{})
			f.run(10 * time.Millisecond)
		}
		if now := f.leader(); now == nil || (now == leader) != areAllSlow {
			t.Errorf("the wrong member leads; all disks are slow: %t\n%s", areAllSlow, f.describe())
		}
	}
}
