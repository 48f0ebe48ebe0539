package sim

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// asPair gives a strict fleet sync-serve-alone. One in five keeps a third server, as on its way from three copies to
// two.
func asPair(s Shape) Shape {
	s.Pair = true
	s.MinSync, s.Replicas = 1, 1
	if s.Seed%5 == 0 {
		s.Replicas = 2
	}
	s.OlderServers, s.Neighbour = false, false
	return s
}

// The seeds of scenarios whose servers have appendfsync always, and everysec.
const syncsAlways, syncsEverySecond = 1, 2

// duo returns a settled fleet of two servers, of which a is the primary.
func duo(t *testing.T, seed uint64) (f *Fleet, a, b *server) {
	t.Helper()
	f = aloneAllowed(t, seed, 1, 2)
	return f, f.Servers[0], f.Servers[1]
}

func aloneAllowed(t *testing.T, seed uint64, replicas, quorum int) *Fleet {
	t.Helper()
	f := begin(t, Shape{
		Seed: seed, Sentinels: 3, Primaries: 1, Replicas: replicas, Quorum: quorum, DownAfter: time.Second,
		RecoverWithin: 1500 * time.Millisecond, Timeout: 10 * time.Second, MinSync: 1, Pair: true,
	})
	f.Run(15 * time.Second)
	f.mustSettle(t)
	f.tidied = time.Hour // The simulated operator must not use FORCE.
	return f
}

// mustServeAlone waits until s has acknowledged writes as the only member of its set.
func (f *Fleet) mustServeAlone(t *testing.T, s *server) {
	t.Helper()
	since := f.Now
	alone := f.Until(15*time.Second, func() bool {
		p := &f.check.promises
		return s.up && s.strict.rules.IsAlone() && p.writer == s && p.writtenAt > max(since, s.strict.recordAt)
	})
	f.must(t, alone, s.addr()+" does not serve alone")
}

// mustWait checks that nothing is acknowledged for half a minute, and that CKQUORUM then fails with the given code.
func (f *Fleet) mustWait(t *testing.T, code string) {
	t.Helper()
	since := f.Now
	f.Run(30 * time.Second)
	f.must(t, f.check.promises.writtenAt <= since, "a write is acknowledged")
	text, ok := f.Nodes[0].checkQuorum()
	f.must(t, !ok && strings.Contains(text, "["+code+"]"), "CKQUORUM says: "+text)
}

func TestPairOutlastsEitherServer(t *testing.T) {
	for _, seed := range []uint64{syncsAlways, syncsEverySecond} {
		f, a, b := duo(t, seed)
		for _, lost := range []*server{b, a, b} {
			survivor := map[*server]*server{a: b, b: a}[lost]
			lost.kill()
			f.mustServeAlone(t, survivor)
			f.Run(2 * time.Second)
			text, ok := f.Nodes[0].checkQuorum()
			f.must(t, ok && strings.Contains(text, "[sync-alone]"), "alone, CKQUORUM says: "+text)
			lost.start(withAll)
			f.must(t, f.Until(time.Minute, f.allInSync), lost.addr()+" does not rejoin")
			f.Run(5 * time.Second)
		}
		text, ok := f.Nodes[0].checkQuorum()
		f.must(t, ok && strings.TrimSpace(text) == "", "paired, CKQUORUM says: "+text)
	}
}

func TestLoneServerLosesNothingInAPowerCut(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	b.kill()
	f.check.promises.storm = true // Its fsyncs take several ticks.
	for range 10 {
		f.mustServeAlone(t, a)
		f.check.promises.storm = false
		a.kill()
		a.start(withAll)
		f.mustServeAlone(t, a)
		f.check.promises.storm = true
	}
	f.must(t, f.check.promises.doubtedAt == 0, "HISTORY says that writes may be lost")
}

// TestFormerLoneServerDoesNotResume cuts a server's power just after its replica has rejoined. The replica goes on
// alone, and then fails together with the sentinels' logs. Only the first server's disk can now show that it is stale.
func TestFormerLoneServerDoesNotResume(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	b.kill()
	f.mustServeAlone(t, a)
	b.start(withAll)
	f.must(t, f.Until(time.Minute, func() bool { return b.last.place().Last.Index(b.run()) >= 0 }), "no rejoining")
	a.kill()
	f.mustServeAlone(t, b)
	b.kill()
	f.reform()
	for _, n := range f.Nodes {
		n.kill()
		n.saved.Primaries[0].Addr = hostPort(a.addr())
		f.revive(n)
	}
	f.check.address(name(0), hostPort(a.addr()), 0)
	a.start(withAll)
	f.mustWait(t, "sync-waits")
}

// TestClaimPassesOverNoServerThatMayBeAlone is a power cut after which one of three stays off. Without
// sync-serve-alone the other two would resume.
func TestClaimPassesOverNoServerThatMayBeAlone(t *testing.T) {
	f := aloneAllowed(t, syncsAlways, 2, 2)
	off := f.Servers[2]
	f.cutAllPower(off)
	f.mustWait(t, "sync-waits")
	off.start(withAll)
	f.mustServe(t)
}

func TestStaleServerWaitsForTheLoneOne(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	b.kill()
	f.mustServeAlone(t, a)
	a.kill()
	b.start(withAll)
	f.mustWait(t, "sync-waits")
	a.start(withAll)
	f.mustServe(t)
}

func TestStaleServerNeedsForceIfTheLoneOneIsEmpty(t *testing.T) {
	for _, losesLogs := range []bool{false, true} {
		f, a, b := duo(t, syncsAlways)
		b.kill()
		f.mustServeAlone(t, a)
		a.kill()
		if losesLogs {
			f.reform()
		}
		a.start(withNone)
		b.start(withAll)
		f.mustWait(t, "sync-lone-lost")
		f.Nodes[0].force(ledger.Addr{})
		f.mustServe(t)
		f.must(t, f.primary() == b, "FORCE has chosen the empty server")
	}
}

// TestCopyDoesNotPassForTheLoneServer seeds the other machine from the folder of a server that goes on writing, and
// then fails.
func TestCopyDoesNotPassForTheLoneServer(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	b.kill()
	f.mustServeAlone(t, a)
	f.restore(b, a.copyFolder(), 2*time.Second)
	f.Run(time.Second)
	a.kill()
	for _, n := range f.Nodes { // They forget the original's last report.
		n.kill()
		f.revive(n)
	}
	f.mustWait(t, "sync-lone-lost")
	a.start(withAll)
	f.mustServe(t)
}

// TestPrimaryWhoseNetworkBlinksKeepsItsReplica cuts the primary off for less than the time in which it would be
// replaced. It reaches the sentinels again before its replica, and then fails for good. A delay at the replica that has
// passed must not turn the blame, even if it was longer.
func TestPrimaryWhoseNetworkBlinksKeepsItsReplica(t *testing.T) {
	for _, delay := range []time.Duration{0, 300 * time.Millisecond, 650 * time.Millisecond} {
		t.Run(delay.String(), func(t *testing.T) {
			f, a, b := duo(t, syncsEverySecond)
			f.occupy(b, delay)
			f.Run(delay + 500*time.Millisecond)
			f.sever(a.addr(), b.addr(), false, time.Hour)
			for _, n := range f.Nodes {
				f.sever(n.addr(), a.addr(), false, 450*time.Millisecond)
			}
			f.Run(time.Second)
			a.kill()
			f.mustServeAlone(t, b)
		})
	}
}

// holdAnswers keeps the sentinels' command connections to s from moving for the duration away, as lost packets do.
// Their liveness connections lose none.
func (f *Fleet) holdAnswers(s *server, away time.Duration) {
	for _, c := range s.conns {
		if !c.detached {
			c.dropped = true
			f.After(away, func() { c.dropped = false })
		}
	}
}

// TestOneSentinelCannotLeaveThePrimaryAlone cuts the primary and a sentinel off from most of the fleet, as when they
// share a machine but no address. That sentinel still reaches the group, and has no reason to doubt the primary.
func TestOneSentinelCannotLeaveThePrimaryAlone(t *testing.T) {
	for beside := range 3 {
		f, a, b := duo(t, syncsEverySecond)
		f.sever(a.addr(), b.addr(), false, time.Hour)
		f.sever(f.Nodes[beside].addr(), b.addr(), false, time.Hour)
		for i, n := range f.Nodes {
			if i != beside {
				f.sever(n.addr(), a.addr(), false, time.Hour)
			}
		}
		f.mustServeAlone(t, b)
	}
}

// TestOneSentinelCannotOutwaitTheOthers has a primary that two sentinels reach only now and then. The third has no
// reason to doubt it, and with a quorum of three no failover begins.
func TestOneSentinelCannotOutwaitTheOthers(t *testing.T) {
	f := aloneAllowed(t, syncsEverySecond, 1, 3)
	a, b := f.Servers[0], f.Servers[1]
	f.sever(a.addr(), b.addr(), false, time.Hour)
	for range 30 {
		for _, n := range f.Nodes[1:] {
			f.sever(n.addr(), a.addr(), false, 300*time.Millisecond)
		}
		f.Run(320 * time.Millisecond)
		f.must(t, !a.strict.rules.IsAlone(), "the primary has dropped its replica")
	}
	a.kill()
	f.mustServeAlone(t, b)
}

// TestOneSentinelActsIfNoOtherCanAgree has one sentinel down, and another cut off from the primary with the replica.
func TestOneSentinelActsIfNoOtherCanAgree(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	f.Nodes[0].kill()
	f.Run(5 * time.Second)
	f.sever(a.addr(), b.addr(), false, time.Hour)
	f.sever(a.addr(), f.Nodes[1].addr(), false, time.Hour)
	f.mustServeAlone(t, a)
}

// TestBlindTieBreakerDelaysNothing has a firewall keep one sentinel from the primary. Then the replica's machine fails.
func TestBlindTieBreakerDelaysNothing(t *testing.T) {
	for blind := range 3 {
		f, a, b := duo(t, syncsEverySecond)
		f.sever(f.Nodes[blind].addr(), a.addr(), false, time.Hour)
		f.Run(10 * time.Second)
		f.Nodes[(blind+1)%3].kill()
		b.kill()
		f.writesFlow("the replica's machine failed", f.Shape.RecoverWithin)
	}
}

// TestLossyPrimaryKeepsItsReplica has a primary blame its replica soon after some of its reports were late, although
// it ran no slow command. Then it fails for good.
func TestLossyPrimaryKeepsItsReplica(t *testing.T) {
	f, a, b := duo(t, syncsEverySecond)
	f.sever(a.addr(), b.addr(), false, time.Hour)
	f.holdAnswers(a, 400*time.Millisecond)
	f.Run(time.Second)
	a.kill()
	f.mustServeAlone(t, b)
}

// TestSlowCommandsDoNotTurnTheBlame breaks the link of a pair while the primary runs one slow read after another. Its
// reports are late then, but its network is sound.
func TestSlowCommandsDoNotTurnTheBlame(t *testing.T) {
	for _, phase := range []time.Duration{0, 200 * time.Millisecond, 450 * time.Millisecond, 700 * time.Millisecond} {
		t.Run(phase.String(), func(t *testing.T) {
			f, a, b := duo(t, syncsEverySecond)
			for round := range 6 {
				f.occupy(a, 300*time.Millisecond)
				f.Run(phase)
				if round == 2 {
					f.sever(a.addr(), b.addr(), false, time.Hour)
				}
				f.Run(time.Second - phase)
			}
			f.mustServeAlone(t, a)
		})
	}
}

func TestBusyReplicaHoldsNoWrites(t *testing.T) {
	f, _, b := duo(t, syncsEverySecond)
	f.occupy(b, 10*time.Second)
	f.writesFlow("the replica became busy", f.Shape.RecoverWithin)
	f.must(t, b.isBusy(), "the replica is no longer busy")
}
