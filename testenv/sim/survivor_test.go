package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// lone is a strict fleet of three machines, of which an operator runs one alone while the pair is off and out of reach.
type lone struct {
	*Fleet
	t        *testing.T
	survivor *server
	sentinel *node
	pair     []int
}

// outage is how the pair was lost.
type outage struct {
	// survivor is the machine that is left; 0 has the primary.
	survivor int
	// always stands for appendfsync always, with which the pair can elect a primary after its start.
	always bool
	// servesOn means that the pair loses its link first, and acknowledges writes until it loses power too.
	servesOn bool
	// staysOn means that the pair loses only its link.
	staysOn bool
}

func forEachOutage(t *testing.T, test func(t *testing.T, o outage)) {
	t.Helper()
	for n := range 8 {
		o := outage{survivor: n & 2, always: n&1 != 0, servesOn: n&4 != 0}
		t.Run(fmt.Sprintf("%+v", o), func(t *testing.T) { test(t, o) })
	}
}

// losePair returns the fleet once the survivor has min-sync-replicas 0.
func losePair(t *testing.T, o outage) *lone {
	t.Helper()
	f, _, _, _ := trio(t)
	f.Shape.Operated = true
	l := &lone{Fleet: f, t: t, survivor: f.Servers[o.survivor], sentinel: f.Nodes[o.survivor]}
	l.pair = slices.Delete([]int{0, 1, 2}, o.survivor, o.survivor+1)
	for _, s := range f.Servers {
		s.logs, s.aware = o.always, true
	}
	f.Run(time.Second)
	for _, i := range l.pair {
		for _, lost := range []string{f.Servers[i].addr(), f.Nodes[i].addr()} {
			f.sever(lost, l.survivor.addr(), false, time.Hour)
			f.sever(lost, l.sentinel.addr(), false, time.Hour)
		}
	}
	if o.servesOn {
		f.Run(6 * time.Second)
	}
	for _, i := range l.pair {
		if o.staysOn {
			break
		}
		f.Servers[i].saved = f.Servers[i].snapshot()
		f.Servers[i].kill()
		f.Nodes[i].kill()
	}
	f.setMinSync(l.survivor, 0, true)
	f.Run(5 * time.Second)
	return l
}

// runAlone takes all the manual's steps for running on one server.
func runAlone(t *testing.T, o outage) *lone {
	t.Helper()
	l := losePair(t, o)
	l.sentinel.force(ledger.Addr{})
	l.Run(8 * time.Second)
	l.must(l.Now-l.check.promises.servedAt < time.Second, "the survivor does not serve")
	l.must(l.sentinel.book.Primary(name(0)).Sync.Claim == nil, "the choice stays pending")
	return l
}

func (l *lone) must(ok bool, otherwise string) {
	l.t.Helper()
	if !ok || l.check.failed != "" {
		l.t.Fatalf("%s\n%s: %t. %s", l.Story(), otherwise, !ok, l.check.failed)
	}
}

// bootQuietly starts machines that no client reaches, and runs the fleet for d.
func (l *lone) bootQuietly(d time.Duration, machines ...int) {
	for _, i := range machines {
		l.boot(i)
		l.Servers[i].unused = true
	}
	l.staysFor(d)
}

func (l *lone) staysFor(d time.Duration) {
	l.t.Helper()
	replaced := func() bool {
		return l.survivor.primary != "" || l.sentinel.Alive() && l.answer(l.sentinel, 0) != l.survivor.addr()
	}
	l.must(!l.Until(d, replaced), "the survivor is replaced")
}

func (l *lone) restartMachine() {
	l.survivor.shutDown(l.sentinel.kill)
	l.Run(time.Second)
	l.boot(slices.Index(l.Servers, l.survivor))
}

func (l *lone) warnsOfTwoHistories(n *node) bool {
	text, _ := n.checkQuorum()
	return strings.Contains(text, warning.SyncDiverged.Code)
}

// endsWith checks that all servers get the data that ends in written, and that strict mode can be switched on again.
func (l *lone) endsWith(written *effect) {
	l.t.Helper()
	l.must(l.Until(time.Minute, l.allCopy), "not all servers follow")
	l.setMinSync(l.survivor, 1, true)
	l.must(l.Until(time.Minute, l.allInSync), "strict mode does not resume")
	l.must(l.primary().last.has(written), "the writes are not kept")
}

// TestReturningPairFollowsTheSurvivor leaves it to the check nothing-erased that the pair's last writes are set aside.
func TestReturningPairFollowsTheSurvivor(t *testing.T) {
	for name, comeBack := range map[string]func(l *lone){
		"after the link":  func(l *lone) { clear(l.Net.cuts); l.bootQuietly(0, l.pair...) },
		"before the link": func(l *lone) { l.bootQuietly(20*time.Second, l.pair...) },
		"before the sentinels meet": func(l *lone) {
			l.bootQuietly(20*time.Second, l.pair...)
			clear(l.Net.cuts)
			for _, i := range l.pair {
				l.sever(l.Nodes[i].addr(), l.sentinel.addr(), false, time.Hour)
			}
			l.staysFor(10 * time.Second)
		},
		"after many epochs": func(l *lone) {
			l.bootQuietly(0, l.pair...)
			l.Servers[l.pair[0]].roleEpoch += 1000
			l.staysFor(20 * time.Second)
		},
		"one at a time": func(l *lone) {
			clear(l.Net.cuts)
			l.bootQuietly(15*time.Second, l.pair[1])
			l.bootQuietly(0, l.pair[0])
		},
		"after a restart": func(l *lone) { l.restartMachine(); l.bootQuietly(20*time.Second, l.pair...) },
		"after strict mode": func(l *lone) {
			l.setMinSync(l.survivor, 1, true)
			l.bootQuietly(20*time.Second, l.pair...)
		},
		"while the sentinel is down": func(l *lone) {
			l.sentinel.kill()
			l.bootQuietly(20*time.Second, l.pair...)
			clear(l.Net.cuts)
			l.staysFor(20 * time.Second)
			l.revive(l.sentinel)
		},
		"while the server is down": func(l *lone) {
			l.survivor.shutDown(func() {})
			l.bootQuietly(20*time.Second, l.pair...)
			clear(l.Net.cuts)
			l.staysFor(20 * time.Second)
			l.survivor.start(withAll)
		},
	} {
		t.Run(name, func(t *testing.T) {
			forEachOutage(t, func(t *testing.T, o outage) {
				l := runAlone(t, o)
				written := l.survivor.last
				comeBack(l)
				clear(l.Net.cuts)
				l.staysFor(15 * time.Second)
				l.endsWith(written)
			})
		})
	}
}

// TestWritesAfterTheChoiceAreASecondHistory lets the pair start while it is cut off, and acknowledge writes of which
// the operator could not know.
func TestWritesAfterTheChoiceAreASecondHistory(t *testing.T) {
	for n := range 4 {
		o, keepsPair := outage{survivor: n & 2, always: true}, n&1 != 0
		t.Run(fmt.Sprintf("%+v/%t", o, keepsPair), func(t *testing.T) {
			l := runAlone(t, o)
			for _, i := range l.pair {
				l.boot(i)
			}
			other := l.writesFlow("the pair's start", 30*time.Second)
			late := other.last
			clear(l.Net.cuts)
			l.staysFor(20 * time.Second)
			l.must(other.last.has(late) && l.warnsOfTwoHistories(l.sentinel), "the pair's writes are given up, or not named")
			to, kept := ledger.Addr{}, l.survivor.last
			if keepsPair {
				to, kept = hostPort(other.addr()), late
			}
			l.sentinel.force(to)
			l.endsWith(kept)
		})
	}
}

// TestLaterForceOutranksTheChoice kills the survivor too, and then forces a failover to the pair.
func TestLaterForceOutranksTheChoice(t *testing.T) {
	for _, survivor := range []int{0, 2} {
		l := runAlone(t, outage{survivor: survivor})
		l.survivor.shutDown(l.sentinel.kill)
		for _, i := range l.pair {
			l.boot(i)
		}
		l.Run(15 * time.Second)
		l.Nodes[1].force(ledger.Addr{})
		written := l.writesFlow("the second FORCE", 30*time.Second).last
		clear(l.Net.cuts)
		l.boot(survivor)
		l.Run(15 * time.Second)
		l.endsWith(written)
	}
}

// TestDirectiveAloneIsNoChoice switches strict mode off on a primary that has been replaced, without FORCE.
func TestDirectiveAloneIsNoChoice(t *testing.T) {
	l := losePair(t, outage{always: true, servesOn: true})
	for _, i := range l.pair {
		l.boot(i)
	}
	written := l.writesFlow("the pair's start", 30*time.Second).last
	clear(l.Net.cuts)
	l.endsWith(written)
}

// TestRefusingPairIsNamed restarts the sentinel after the promotion, before it has recorded the choice.
func TestRefusingPairIsNamed(t *testing.T) {
	l := losePair(t, outage{survivor: 2, servesOn: true})
	l.sentinel.force(ledger.Addr{})
	l.Until(10*time.Second, func() bool { return l.survivor.primary == "" })
	l.sentinel.kill()
	l.revive(l.sentinel)
	l.Run(15 * time.Second)
	clear(l.Net.cuts)
	l.bootQuietly(30*time.Second, l.pair...)
	l.must(l.warnsOfTwoHistories(l.sentinel), "CKQUORUM is silent")
	l.sentinel.force(ledger.Addr{})
	l.endsWith(l.survivor.last)
}

// TestSurvivorOfAnOlderRelease has a survivor that cannot record the choice, so that only the ledger has it.
func TestSurvivorOfAnOlderRelease(t *testing.T) {
	l := losePair(t, outage{survivor: 2, servesOn: true})
	for _, c := range l.survivor.conns { // No release changes under an open connection.
		c.end("reset")
	}
	l.survivor.strict.older = true
	l.Run(time.Second)
	l.sentinel.force(ledger.Addr{})
	l.Run(8 * time.Second)
	clear(l.Net.cuts)
	l.bootQuietly(15*time.Second, l.pair...)
	l.endsWith(l.survivor.last)
}

// TestSurvivorAheadOfItsSentinel has the survivor receive a set that its sentinel's ledger lacks.
func TestSurvivorAheadOfItsSentinel(t *testing.T) {
	f, a, b, c := trio(t)
	f.Shape.Operated = true
	l := &lone{Fleet: f, t: t, survivor: c, sentinel: f.Nodes[2], pair: []int{0, 1}}
	for _, i := range l.pair {
		f.sever(f.Nodes[i].addr(), l.sentinel.addr(), false, 5*time.Second)
	}
	b.kill()
	f.Run(4 * time.Second)
	a.kill()
	for _, i := range l.pair {
		f.Nodes[i].kill()
	}
	f.setMinSync(c, 0, true)
	f.Run(5 * time.Second)
	l.sentinel.force(ledger.Addr{})
	f.Run(8 * time.Second)
	l.bootQuietly(15*time.Second, l.pair...)
	l.endsWith(c.last)
}
